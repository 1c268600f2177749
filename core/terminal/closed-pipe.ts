/** The reader of stdout may exit early (`| head`). That is not a reason to leave a cluster half done, nor an error. */
export const surviveClosedPipe = (...streams: readonly NodeJS.WriteStream[]): void => {
  for (const stream of streams)
    if (!stream.listeners('error').includes(ignoreClosedPipe)) stream.on('error', ignoreClosedPipe)
}

const ignoreClosedPipe = (error: NodeJS.ErrnoException): void => {
  if (error.code !== 'EPIPE') throw error
}
