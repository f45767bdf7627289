// The note that says what is frozen on this machine, written before it is. Whoever thaws reads it by thaw.sh: the shell
// that stands by during a freeze, the next daemon, or the warden. It lies on tmpfs beside the warden's files, so it
// ends with the machine's processes.
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Dialogue } from '../../../../platform/dialogue.ts'
import { runCommand } from '../../../../platform/processes.ts'
import { pathFailed } from '../../../errors.ts'

const script = fileURLToPath(new URL('thaw.sh', import.meta.url))

export class FreezeNote {
  readonly #file: string
  #standby: Dialogue | undefined

  constructor(wardenDirectory: string) {
    this.#file = join(wardenDirectory, 'frozen')
  }

  /**
   * Begins a note, and starts the shell that thaws after `mostMs`, or when this process ends. Rejects with pathFailed.
   */
  async open(mostMs: number): Promise<void> {
    await this.thaw()
    mkdirSync(dirname(this.#file), { recursive: true, mode: 0o700 })
    writeFileSync(this.#file, '')
    this.#standby = new Dialogue({ file: 'bash', args: [script, this.#file, String(mostMs / 1000)], mark: /\.\n$/ })
    const { kind, text } = await this.#standby.ask('\n')
    if (kind !== 'answer') throw pathFailed.make({ path: script, reason: `it did not start: ${text.trim()}` })
  }

  /** A control group will be frozen that thaws when `word` is written into `file`. */
  addGroup(file: string, word: string): void {
    appendFileSync(this.#file, `${word} ${file}\n`)
  }

  /** A process will be stopped. */
  addProcess(pid: number): void {
    appendFileSync(this.#file, `CONT ${pid}\n`)
  }

  /** Whether nobody has thawed anything since the note was begun. */
  get holds(): boolean {
    return existsSync(this.#file) && !/^thawed$/m.test(readFileSync(this.#file, 'utf8'))
  }

  /**
   * Thaws all that is noted, also by an earlier daemon, and ends the note. Rejects with pathFailed, and the note stays.
   */
  async thaw(): Promise<void> {
    const standby = this.#standby
    this.#standby = undefined
    const reply = await standby?.ask('\n')
    standby?.close()
    if (reply?.kind !== 'answer' && existsSync(this.#file)) {
      const { status, stderr } = await runCommand('bash', [script, this.#file])
      if (status !== 0) throw pathFailed.make({ path: script, reason: `it did not thaw the Pods: ${stderr.trim()}` })
    }
    rmSync(this.#file, { force: true })
  }
}
