// Programs whose output or input is too long to be kept in memory: it passes through them as a stream. Arguments are a
// list, as everywhere.
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { messageOf } from '../base/errors.ts'
import { failureCode } from './failures.ts'
import { putBehind } from './priority.ts'
import { inCLocale } from './text/locale.ts'

/** How a program ended: nothing, or why it counts as failed. `feed` also gives the end of what it has printed. */
type Judge = (status: number | null, said: string, printed?: string) => string | undefined

/** A status other than 0 is a failure, and what the program said of it the reason. */
export const mustSucceed: Judge = (status, said) =>
  status === 0 ? undefined : said.trim().slice(-500) || `it ended with status ${status}`

interface Running {
  readonly child: ChildProcessWithoutNullStreams
  /** Rejects if it has failed. */
  readonly ended: Promise<void>
}

function start(file: string, args: readonly string[], judge: Judge): Running {
  const child = spawn(file, [...args], { env: inCLocale() })
  putBehind(child.pid)
  let said = ''
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    said = (said + text).slice(-4096)
  })
  const ended = new Promise<void>((resolve, reject) => {
    child.on('error', reject)
    child.on('close', (status) => {
      const reason = judge(status, said)
      if (reason === undefined) resolve()
      else reject(new Error(`${file}: ${reason}`))
    })
  })
  // Who reads or writes hears of a failure, whether or not it waits for the end.
  ended.catch(() => undefined)
  return { child, ended }
}

/** What the program writes. The stream ends well only if the program does, and the program ends if nobody reads on. */
export function outputOf(file: string, args: readonly string[], judge = mustSucceed): Readable {
  async function* output(): AsyncGenerator<Buffer> {
    const { child, ended } = start(file, args, judge)
    child.stdin.end()
    try {
      for await (const chunk of child.stdout) yield chunk
      await ended
    } finally {
      child.kill('SIGKILL')
    }
  }
  return Readable.from(output(), { objectMode: false })
}

/**
 * Gives the program this input, and resolves when it has ended well. What ends the input too early ends the program.
 */
export async function feed(file: string, args: readonly string[], input: Readable, judge = mustSucceed): Promise<void> {
  let printed = ''
  const { child, ended } = start(file, args, (status, said) => judge(status, said, printed))
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    printed = (printed + text).slice(-4096)
  })
  try {
    await pipeline(input, child.stdin)
  } catch (error) {
    // A program that fails closes its input: its own words say more than that.
    const hasFailed = child.exitCode !== null && child.exitCode !== 0
    if (failureCode(error) !== 'EPIPE' && !hasFailed) {
      child.kill('SIGKILL')
      throw new TypeError(messageOf(error), { cause: error })
    }
  }
  await ended
}
