/** A reboot would cut the run off, and its command would run again because its success is never recorded. */
export const NO_REBOOT = {
  message: 'a command cannot reboot its host during a run',
  hint: "run 'touch /run/reboot-required' in its place, then npx caravan reboot; npx caravan docs playbooks shows how the play waits for that",
} as const

const START = String.raw`(^|[;&|({\n]|\b(then|else|do|exec|sudo)\s)\s*(/[\w/]*/)?`
const REBOOT = String.raw`(reboot|systemctl( +-\S+)* +(reboot|kexec)|shutdown( +-\S+)* +(-r|--reboot)( +-\S+)* +(now|\+0))`
const PATTERN = new RegExp(String.raw`${START}${REBOOT}(?![^\s;&|)])(?!.*(--when|--help))`)

/** Whether a script reboots without delay. Quoted text and here-documents are not commands. Source: shutdown(8) */
export const rebootsAtOnce = (script: string): boolean =>
  PATTERN.test(script.replaceAll(/<<-?\s*['"]?(\w+)[\s\S]*?\n\s*\1\b|'[^']*'|"(\\.|[^"\\])*"|(?<=^|\s)#.*/g, "''"))
