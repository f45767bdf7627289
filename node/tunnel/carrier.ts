// Carries the datagrams of one link over TCP, where UDP does not get through: the local WireGuard sends to a socket on
// loopback, and the other machine's daemon hands them to its own (node/peer/wire/carried.ts). Now and then a few are
// copied by UDP: if WireGuard answers there, UDP works, and the connection is not needed any more.
import type { Socket as DatagramSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import type { Endpoint } from '../../protocol/paths/types.ts'
import type { Clock, Timer } from '../base/clock.ts'
import { datagramSocket, frameReader, framesGreeting, frameWriter } from '../platform/datagram-frames.ts'
import { reconnectMs, udpTrialDatagrams } from './limits.ts'

export interface CarrierDeps {
  readonly clock: Clock
  /** How long to wait before the next trial of UDP. */
  readonly trialPauseMs: () => number
  readonly udpWorks: () => void
  /** A connection that had carried something has ended, as it does if the machine is behind another router now. */
  readonly broke: () => void
}

export class Carrier {
  readonly #deps: CarrierDeps
  readonly #remote: Endpoint
  readonly #wireGuardPort: number
  readonly #local: DatagramSocket = datagramSocket()
  readonly #trial: DatagramSocket = datagramSocket()
  #connection: Socket | undefined
  #reconnecting: Timer | undefined
  #nextTrial: Timer | undefined
  #toCopy = 0

  /** `remote`: an IPv4 address, and the port that is the same for TCP and UDP. */
  constructor(deps: CarrierDeps, remote: Endpoint, wireGuardPort: number) {
    this.#deps = deps
    this.#remote = remote
    this.#wireGuardPort = wireGuardPort
  }

  /** Resolves to the endpoint that the local WireGuard is to be given. */
  async open(): Promise<Endpoint> {
    const write = frameWriter({
      write: (bytes) => this.#connection?.write(bytes),
      waitingBytes: () => this.#connection?.writableLength ?? 0,
    })
    this.#local.on('message', (datagram, from) => {
      if (from.port !== this.#wireGuardPort) return
      if (this.#toCopy-- > 0) this.#trial.send(datagram, this.#remote.port, this.#remote.host)
      write(datagram)
    })
    this.#trial.on('message', (_, { address, port }) => {
      if (address === this.#remote.host && port === this.#remote.port) this.#deps.udpWorks()
    })
    await once(this.#local.bind(0, '127.0.0.1'), 'listening')
    this.#reconnect()
    this.#planTrial()
    return { host: '127.0.0.1', port: this.#local.address().port }
  }

  /** A connection from an address that the machine no longer has would be silent for minutes, and UDP may pass here. */
  moved(): void {
    this.#reconnect()
    this.#planTrial()
  }

  #reconnect(): void {
    this.#hangUp()
    const connection = connect({ ...this.#remote, noDelay: true })
    this.#connection = connection
    connection.write(framesGreeting)
    connection.on(
      'data',
      frameReader((datagram) => this.#local.send(datagram, this.#wireGuardPort, '127.0.0.1')),
    )
    // Whatever the reason, the connection closes next; the probes tell whether the link works.
    connection.on('error', () => undefined)
    connection.on('close', () => {
      if (this.#connection !== connection) return
      this.#connection = undefined
      this.#reconnecting = this.#deps.clock.after(reconnectMs, () => this.#reconnect())
      if (connection.bytesRead === 0) return
      this.#deps.broke()
      this.#planTrial()
    })
  }

  close(): void {
    this.#hangUp()
    this.#nextTrial?.cancel()
    this.#local.close()
    this.#trial.close()
  }

  #hangUp(): void {
    const connection = this.#connection
    this.#connection = undefined
    this.#reconnecting?.cancel()
    connection?.destroy()
  }

  #planTrial(): void {
    this.#nextTrial?.cancel()
    this.#nextTrial = this.#deps.clock.after(this.#deps.trialPauseMs(), () => {
      this.#toCopy = udpTrialDatagrams
      this.#planTrial()
    })
  }
}
