// Basic authentication: whether a request has the password of a user. Hashes are checked in a thread of their own,
// which starts with the first route that needs it. Browsers send the password with every request, so one that was right
// is remembered. Source: RFC 7617.
import { createHmac, randomBytes } from 'node:crypto'
import { Worker } from 'node:worker_threads'
import {
  ingressPasswordBytes,
  ingressRemembered,
  ingressWaitingPasswords,
  ingressWaitingPasswordsOfOne,
} from '../../../network/limits.ts'
import { UnderWay } from './counting.ts'
import type { PasswordQuestion } from './password-worker.ts'
import type { Realm } from './policy.ts'
import { Recent } from './recent.ts'

/** `unchecked`: too many wait, or the thread has failed. */
export type PasswordVerdict = 'right' | 'unchecked' | 'wrong'

/** The password in a header and the hash that it must have; undefined if there is nothing to check. */
export function questionOf({ users }: Realm, authorization: string): PasswordQuestion | undefined {
  const credentials = Buffer.from(/^basic +(\S+)$/i.exec(authorization)?.[1] ?? '', 'base64')
  const colon = credentials.indexOf(':')
  const hash = colon < 0 ? undefined : users.get(credentials.toString('utf8', 0, colon))
  // A copy: a part of a buffer would travel with all that lies around it.
  const password = Uint8Array.from(credentials.subarray(colon + 1))
  return hash === undefined || password.length > ingressPasswordBytes ? undefined : { password, hash }
}

/** The value of the header WWW-Authenticate. */
export function challengeOf({ name }: Realm): string {
  const quoted = name.replace(/["\\]/g, '\\$&')
  return `Basic realm="${Buffer.from(quoted).toString('latin1')}"`
}

/** What the gate needs to check passwords. */
export type PasswordChecker = Pick<Passwords, 'check' | 'prepare' | 'stop'>

export class Passwords {
  /** What is remembered tells nothing of a password without this. */
  readonly #secret = randomBytes(32)
  readonly #right = new Recent<true>(ingressRemembered)
  /** The checks that are under way, by what they would be remembered as. */
  readonly #checks = new Map<string, Promise<PasswordVerdict>>()
  readonly #ofAddresses = new UnderWay()
  /** Who waits for the thread's next answers. */
  readonly #waiting: ((verdict: PasswordVerdict) => void)[] = []
  #worker: Worker | undefined

  /** Judges the header Authorization of a client. */
  async check(realm: Realm, authorization: string, address: string): Promise<PasswordVerdict> {
    const question = questionOf(realm, authorization)
    if (question === undefined) return 'wrong'
    return this.verify(question, address)
  }

  /** Judges a password against its hash. */
  async verify(question: PasswordQuestion, address: string): Promise<PasswordVerdict> {
    const key = createHmac('sha256', this.#secret)
      .update(`${question.hash}\n`)
      .update(question.password)
      .digest('base64')
    const verdict =
      this.#right.get(key) === true ? 'right' : await (this.#checks.get(key) ?? this.#ask(key, question, address))
    if (verdict === 'right') this.#right.set(key, true)
    return verdict
  }

  /** Starts the thread now. By the first password, an upgrade may have removed its files. */
  prepare(): void {
    this.#worker ??= this.#begin()
  }

  async stop(): Promise<void> {
    await this.#worker?.terminate()
  }

  #ask(key: string, question: PasswordQuestion, address: string): Promise<PasswordVerdict> {
    const end =
      this.#waiting.length < ingressWaitingPasswords
        ? this.#ofAddresses.begin(address, ingressWaitingPasswordsOfOne)
        : undefined
    if (end === undefined) return Promise.resolve('unchecked')
    const check = new Promise<PasswordVerdict>((resolve) => void this.#waiting.push(resolve)).finally(() => {
      end()
      this.#checks.delete(key)
    })
    this.#checks.set(key, check)
    this.#worker ??= this.#begin()
    this.#worker.postMessage(question)
    return check
  }

  #begin(): Worker {
    const worker = new Worker(new URL(import.meta.resolve('./password-worker.ts')), { name: 'passwords' })
    worker.on('message', (isRight: boolean) => this.#waiting.shift()?.(isRight ? 'right' : 'wrong'))
    // Its end follows, and is told to all who wait; the next password starts another.
    worker.on('error', () => void worker.terminate())
    worker.once('exit', () => {
      this.#worker = undefined
      for (const tell of this.#waiting.splice(0)) tell('unchecked')
    })
    return worker
  }
}
