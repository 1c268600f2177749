import { quote } from '../../remote/shell.ts'

// It requires a name below the working directory, because a missing program and an aborted walk have the same ending.
const VANISHED = `^[a-z0-9]+: (cannot (access|statx?) |changing (ownership|group) of )?["']?\\./.*: No such file or directory$`

/**
 * Defines `ignoring_vanished PROGRAM…`, which also succeeds if all errors are about entries that were deleted meanwhile.
 * find's `-ignore_readdir_race` does not cover directories. Source: xargs(1) for the status 123
 */
export const IGNORING_VANISHED = `
ignoring_vanished() (
  { errors=$(LC_ALL=C "$@" 2>&1 >&3 3>&-) && exit; status=$?; } 3>&1
  printf '%s\\n' "$errors" | LC_ALL=C grep -avE ${quote(VANISHED)} >&2 || case $?:$status in 1:1 | 1:123) exit 0 ;; esac
  exit $status
)`

/** A test of find. Every test of a vanished entry is false, so a negated test alone would match it. */
export const STILL_EXISTS = '-links +0'
