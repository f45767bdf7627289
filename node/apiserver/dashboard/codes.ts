// Codes that sign in: whoever showed a client certificate gets one, puts it behind the `#` of the dashboard's address, and the page
// exchanges it for a session. A code is a token of the cluster that is good for this alone, and for a minute: connections may reach
// another peer each, and all of them know it. It is taken once, by all of them together: that one was taken is agreed.
import { createHash } from 'node:crypto'
import type { Clock } from '../../base/clock.ts'
import type { Tokens } from '../../identity/tokens.ts'
import type { User } from '../../identity/users.ts'
import { codeLifeSeconds } from '../limits.ts'
import type { Storage } from '../storage.ts'

/** What a code stands for. */
export interface Coming {
  readonly user: User
  /** The session lasts this long. */
  readonly seconds: number
}

/** Whom such a token is for. It names the session's length, which is so part of what is signed. */
const audienceOf = (seconds: number): string => `shoal.dev/dashboard sign-in for ${seconds} s`

/** Clocks of peers differ: a code that is over here may still hold there. */
const forgottenAfterMs = 600_000

/** Codes that were taken, by their digest, each with the end of its life in ms. */
const takenPrefix = '/shoal/sign-ins/'

export interface SignInCodesDeps {
  readonly tokens: Pick<Tokens, 'issueSession' | 'verify'>
  readonly storage: Pick<Storage, 'store' | 'commit'>
  readonly clock: Clock
}

export class SignInCodes {
  readonly #deps: SignInCodesDeps

  constructor(deps: SignInCodesDeps) {
    this.#deps = deps
  }

  /** A code for somebody; undefined when nobody can sign one now. */
  async give({ user, seconds }: Coming): Promise<string | undefined> {
    const issued = await this.#deps.tokens.issueSession(user, codeLifeSeconds, audienceOf(seconds))
    return issued === undefined ? undefined : `${seconds}.${issued.token}`
  }

  /** What the code stands for, the first time and in time. Throws the API's refusals if the cluster cannot agree now. */
  async take(code: string, signal: AbortSignal): Promise<Coming | undefined> {
    const [, digits, token] = /^(\d+)\.([\w-]+\.[\w-]+\.[\w-]+)$/.exec(code) ?? []
    if (digits === undefined || token === undefined) return undefined
    const seconds = Number(digits)
    const found = await this.#deps.tokens.verify(token, [audienceOf(seconds)])
    if (found === undefined || !await this.#claim(token, found.expiresMs, signal)) return undefined
    return { user: found.user, seconds }
  }

  /** Whether nobody has taken it before. Those that are void anyway are forgotten. */
  async #claim(token: string, expiresMs: number, signal: AbortSignal): Promise<boolean> {
    const { clock, storage } = this.#deps
    // A signature has several valid spellings, so a code is known by what is signed. Earlier releases look for all of it.
    const texts = [token.slice(0, token.lastIndexOf('.')), token]
    const keys = texts.map((text) => `${takenPrefix}${createHash('sha256').update(text).digest('hex')}`)
    const end = new TextEncoder().encode(String(expiresMs))
    const puts = keys.map((key) => ({ kind: 'put' as const, key, value: end, terminating: false }))
    const ended = storage.store.range(takenPrefix).items.filter(({ value }) => Number(new TextDecoder().decode(value)) < clock.wallMs() - forgottenAfterMs)
    const result = await storage.commit({
      conditions: keys.map((key) => ({ kind: 'absent', key })),
      writes: [...puts, ...ended.map((one) => ({ kind: 'delete' as const, key: one.key }))],
    }, signal)
    return result.kind === 'applied'
  }
}
