// Asks a machine for a sign of life when the program that should answer does not: a kernel that refuses a connection
// runs.
import { connect } from 'node:net'
import { failureCode } from './failures.ts'

/**
 * Whether the machine at this address says that nobody listens on the port. False if somebody does, and if no answer
 * comes in time: then nothing is known.
 */
export function refuses(address: string, port: number, timeoutMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: address, port })
    const done = (isRefused: boolean): void => {
      socket.destroy()
      resolve(isRefused)
    }
    // A busy process may see its timer before the answer that came long ago: what has arrived is read first.
    socket.setTimeout(timeoutMs, () => void setImmediate(() => done(false)))
    socket.once('connect', () => done(false))
    socket.once('error', (error) => done(failureCode(error) === 'ECONNREFUSED'))
  })
}
