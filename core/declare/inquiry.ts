/**
 * An inquiry is a read-only script in the middle of a role, whose reply shapes the resources after it. A run asks again
 * once the changes before it are applied.
 */
export type Inquiry = Readonly<{ script: string }>

export type Reply = Readonly<{ status: number; stdout: string; stderr: string }>

/** By the id of the inquiry. */
export type Replies = ReadonlyMap<string, Reply>
