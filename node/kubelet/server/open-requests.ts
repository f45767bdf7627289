// What callers with a certificate have open here: a shell, a log that is followed. Such a request may last for days,
// and the certificate may be revoked meanwhile: so each is weighed again and again, and ended once it would be refused.
import type { Duplex } from 'node:stream'
import type { Clock, Timer } from '../../base/clock.ts'
import { reportException } from '../../base/exceptions.ts'
import { openRequestCheckMs } from '../limits.ts'
import type { Access, AccessQuestion } from './access.ts'

export interface OpenRequestsDeps {
  readonly access: Access
  readonly clock: Pick<Clock, 'after'>
}

export class OpenRequests {
  readonly #deps: OpenRequestsDeps
  readonly #open = new Map<Duplex, AccessQuestion>()
  #timer: Timer | undefined

  constructor(deps: OpenRequestsDeps) {
    this.#deps = deps
  }

  /** What was allowed on this connection, until it is closed or another request comes by it. */
  add(socket: Duplex, question: AccessQuestion): void {
    if (!this.#open.has(socket)) socket.once('close', () => this.#open.delete(socket))
    this.#open.set(socket, question)
    this.#timer ??= this.#deps.clock.after(openRequestCheckMs, () => void this.#look())
  }

  stop(): void {
    this.#timer?.cancel()
  }

  async #look(): Promise<void> {
    for (const [socket, question] of this.#open) {
      try {
        if ((await this.#deps.access.refusal(question)) !== undefined) socket.destroy()
      } catch (error) {
        socket.destroy()
        reportException({ loop: 'open requests' }, error)
      }
    }
    this.#timer =
      this.#open.size === 0 ? undefined : this.#deps.clock.after(openRequestCheckMs, () => void this.#look())
  }
}
