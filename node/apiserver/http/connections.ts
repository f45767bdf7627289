// The connections of the API's port, and how many there may be: for each address as long as nobody knows who is there,
// which includes the TLS handshake, and then for each user. Who does not say who he is in time is let go.
import type { Socket } from 'node:net'
import type { Clock, Timer } from '../../base/clock.ts'
import type { Gauge, Metrics } from '../../base/metrics.ts'
import { unauthenticatedGroup } from '../../identity/users.ts'
import type { User } from '../../identity/users.ts'
import type { Release, Room } from '../flow/room.ts'
import { connectionOf } from '../exchange.ts'
import { strangerLifeMs } from '../limits.ts'
import { openConnections } from '../metrics.ts'

interface Open {
  release: Release
  /** Undefined once the client is known. */
  timer: Timer | undefined
}

export class Connections {
  readonly #room: Room
  readonly #clock: Clock
  readonly #count: Gauge<never>
  readonly #open = new Map<string, Open>()

  constructor(room: Room, clock: Clock, metrics: Metrics) {
    this.#count = metrics.gauge(openConnections)
    this.#room = room
    this.#clock = clock
  }

  /** A client has connected; false if there is no room for it. */
  opened(socket: Socket): boolean {
    const release = this.#room.takeForStranger(socket.remoteAddress ?? '')
    if (release === undefined) return false
    const name = connectionOf(socket)
    this.#open.set(name, { release, timer: this.#clock.after(strangerLifeMs, () => socket.destroy()) })
    this.#count.set({}, this.#open.size)
    return true
  }

  /** The connection has ended. */
  closed(name: string): void {
    const open = this.#open.get(name)
    this.#open.delete(name)
    this.#count.set({}, this.#open.size)
    open?.timer?.cancel()
    open?.release()
  }

  /** A request came from this user. Throws 429 if he has too many connections. */
  known(name: string | undefined, user: User): void {
    const open = this.#open.get(name ?? '')
    if (open?.timer === undefined || user.groups.includes(unauthenticatedGroup)) return
    const release = this.#room.take('connections', user)
    open.timer.cancel()
    open.release()
    open.release = release
    open.timer = undefined
  }
}
