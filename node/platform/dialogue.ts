// A child process that stays and is asked again and again: a line in, its answer out up to a mark that ends every answer.
// Starting a program anew costs a large daemon tens of milliseconds, most of them for the copy of its own page tables; a
// program that listens answers in one. It ends with the daemon, since its input does.
import { type ChildProcess, spawn } from 'node:child_process'
import { messageOf } from '../base/errors.ts'
import { expecting } from './failures.ts'
import { putBehind } from './priority.ts'
import { inCLocale } from './text/locale.ts'

export interface DialogueOptions {
  readonly file: string
  readonly args: readonly string[]
  /** Matches the end of an answer, no more than `markMaxChars`; what comes before it is the answer. */
  readonly mark: RegExp
  /** In place of this process's environment. */
  readonly env?: NodeJS.ProcessEnv
}

/** What came of a question. */
export interface Reply {
  /** `ended`: the child did, and nobody knows what became of the question. `unstarted`: the system refused a child, and the text says why. */
  readonly kind: 'answer' | 'ended' | 'unstarted'
  readonly text: string
}

const markMaxChars = 256
/** What is killed has ended by then, or hangs in the kernel, as on a disk or a server that is gone: nobody waits for that. */
export const killedMs = 500

interface Question {
  readonly resolve: (reply: Reply) => void
  /** Calls off what would end the child. */
  readonly release: () => void
}

/** Kills all processes of a group. */
export function killGroup(id: number): void {
  try {
    process.kill(-id, 'SIGKILL')
  } catch (error) {
    // It ended a moment ago, and will say so.
    expecting(['ESRCH'], undefined)(error)
  }
}

export class Dialogue {
  readonly #options: DialogueOptions
  readonly #child: ChildProcess | undefined
  #question: Question | undefined
  #said = ''
  /** The end of it, where a mark may have begun: what was said can be long, and comes in small pieces. */
  #tail = ''
  /** What every question is answered once the child has ended. */
  #last: Reply | undefined

  constructor(options: DialogueOptions) {
    this.#options = options
    try {
      // One pipe for both outputs: what was said before the mark stands before it. A group of its own: what it runs ends with it.
      this.#child = spawn('sh', ['-c', 'exec "$0" "$@" 2>&1', options.file, ...options.args], { stdio: 'pipe', detached: true, env: options.env ?? inCLocale() })
    } catch (error) {
      this.#end({ kind: 'unstarted', text: messageOf(error) })
      return
    }
    putBehind(this.#child.pid)
    this.#child.on('error', (error) => this.#end({ kind: 'unstarted', text: error.message }))
    this.#child.on('close', () => this.#end({ kind: 'ended', text: this.#said }))
    // There are no pipes when the system has no file left to open.
    this.#child.stdout?.setEncoding('utf8').on('data', (text: string) => this.#heard(text))
    // A child that ends without reading closes the pipe; its end tells the story.
    this.#child.stdin?.on('error', () => undefined)
  }

  /** Whether it can still be asked. */
  get open(): boolean {
    return this.#last === undefined
  }

  /** Asks; one question at a time. The text must make the child say the mark in the end; it is killed when that takes longer than `timeoutMs`, or at the signal, and not waited for if even that does not end it. */
  ask(text: string, timeoutMs?: number, signal?: AbortSignal): Promise<Reply> {
    if (this.#last !== undefined) return Promise.resolve(this.#last)
    if (this.#question !== undefined) return Promise.resolve({ kind: 'ended', text: 'another question is open' })
    this.#forget()
    const kill = (): void => this.#kill()
    const timer = timeoutMs === undefined ? undefined : setTimeout(kill, timeoutMs)
    signal?.addEventListener('abort', kill)
    const release = (): void => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', kill)
    }
    return new Promise((resolve) => {
      this.#question = { resolve, release }
      this.#child?.stdin?.write(text)
      if (signal?.aborted === true) kill()
    })
  }

  /** Lets the child go; it ends when it has read all. */
  close(): void {
    this.#child?.stdin?.end()
  }

  #kill(): void {
    const pid = this.#child?.pid
    if (pid === undefined || !this.open) return
    killGroup(pid)
    setTimeout(() => {
      if (!this.open) return
      this.#end({ kind: 'ended', text: this.#said })
      for (const pipe of [this.#child?.stdin, this.#child?.stdout, this.#child?.stderr]) pipe?.destroy()
      this.#child?.unref()
    }, killedMs).unref()
  }

  #heard(text: string): void {
    this.#said += text
    const tail = this.#tail + text
    const mark = this.#options.mark.exec(tail)
    if (mark === null) this.#tail = tail.slice(-markMaxChars)
    else this.#settle({ kind: 'answer', text: this.#said.slice(0, this.#said.length - tail.length + mark.index) })
  }

  #end(last: Reply): void {
    this.#last ??= last
    this.#settle(this.#last)
  }

  #settle(reply: Reply): void {
    this.#forget()
    const question = this.#question
    if (question === undefined) return
    this.#question = undefined
    question.release()
    question.resolve(reply)
  }

  /** What was said until now is of no answer to come. */
  #forget(): void {
    this.#said = ''
    this.#tail = ''
  }
}
