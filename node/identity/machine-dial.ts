// TLS from one machine of the cluster to another. The other's certificate is judged at the cluster's time, so that a
// machine whose own clock is wrong reaches all others, and believes none whose certificate has expired.
import type { ClientRequestArgs } from 'node:http'
import { Agent, type AgentOptions, type RequestOptions } from 'node:https'
import { isIP } from 'node:net'
import { connect, type ConnectionOptions, type TLSSocket } from 'node:tls'
import type { Clock } from '../base/clock.ts'
import { certificateFault } from '../platform/tls-clients.ts'
import { certificateRefused } from './errors.ts'

type WallClock = Pick<Clock, 'wallMs'>

/** `ca` is PEM, as one text. `refuse` must end the connection before it returns, so that nothing is sent. */
export function dialMachine(options: ConnectionOptions, clock: WallClock, refuse: (error: Error) => void): TLSSocket {
  const socket = connect({ ...options, rejectUnauthorized: false })
  socket.once('secureConnect', () => {
    const why = faultOf(socket, options, clock.wallMs())
    if (why !== undefined) refuse(certificateRefused.make({ why }))
  })
  return socket
}

function faultOf(
  socket: TLSSocket,
  { ca, host = '', servername = '' }: ConnectionOptions,
  nowMs: number,
): string | undefined {
  const certificate = socket.getPeerX509Certificate()
  if (certificate === undefined) return 'none was presented'
  const name = servername === '' ? host : servername
  const match = isIP(name) === 0 ? certificate.checkHost(name, { subject: 'never' }) : certificate.checkIP(name)
  if (match === undefined && !socket.authorized)
    return `${name} is not among its altnames (${certificate.subjectAltName ?? 'none'})`
  return certificateFault(socket, certificate, { authorities: String(ca), usage: 'server', nowMs })
}

class MachineAgent extends Agent {
  readonly #clock: WallClock

  constructor(clock: WallClock, options: AgentOptions) {
    super(options)
    this.#clock = clock
  }

  override createConnection({ host, port, servername, ca, cert, key }: RequestOptions & ClientRequestArgs): TLSSocket {
    const options = { host: host ?? undefined, port: Number(port), servername, ca, cert, key }
    const socket: TLSSocket = dialMachine(options, this.#clock, (error) => socket.destroy(error))
    return socket.setNoDelay(true)
  }
}

/** As Node's own agent. */
const idleMs = 5_000

const keeping = new WeakMap<WallClock, Agent>()

/** For requests to other machines. Without `keepsConnections` each has a connection of its own, which ends with it. */
export function machineAgent(clock: WallClock, keepsConnections: boolean): Agent {
  if (!keepsConnections) return new MachineAgent(clock, {})
  return keeping.getOrInsertComputed(clock, () => new MachineAgent(clock, { keepAlive: true, timeout: idleMs }))
}
