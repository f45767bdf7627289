// The end of a process whose main thread may hang: what another thread says on process.stderr goes through that one and
// would never be read. So the words go to the file itself, and the end comes also if nobody takes them.
import { write } from 'node:fs'

const standardError = 2
/** Longest wait for a reader of standard error, who may be the reason why the process hangs. */
const wordsMostMs = 1_000

const kill = (): void => void process.kill(process.pid, 'SIGKILL')

/** Writes a line to standard error, then ends the process, whatever its other threads do. */
export function endWithWords(line: string): void {
  setTimeout(kill, wordsMostMs)
  write(standardError, `${line}\n`, kill)
}
