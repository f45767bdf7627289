// Asks a machine for a sign of life when the program that should answer does not: a kernel that refuses a connection
// runs.
import { connect } from 'node:net'
import { failureCode } from './failures.ts'

type PortState = 'open' | 'refused' | 'unknown'

/** Connects to a port, and sends nothing. */
export function tryPort(address: string, port: number, timeoutMs: number): Promise<PortState> {
  return new Promise((resolve) => {
    const socket = connect({ host: address, port })
    const done = (state: PortState): void => {
      socket.destroy()
      resolve(state)
    }
    // A busy process may see its timer before the answer that came long ago: what has arrived is read first.
    socket.setTimeout(timeoutMs, () => void setImmediate(() => done('unknown')))
    socket.once('connect', () => done('open'))
    socket.once('error', (error) => done(failureCode(error) === 'ECONNREFUSED' ? 'refused' : 'unknown'))
  })
}

/**
 * Whether the machine at this address says that nobody listens on the port. False if somebody does, and if no answer
 * comes in time: then nothing is known.
 */
export async function refuses(address: string, port: number, timeoutMs: number): Promise<boolean> {
  return (await tryPort(address, port, timeoutMs)) === 'refused'
}
