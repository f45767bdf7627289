// What the peer thread does about a second machine with a member's key: it is refused, told why, and named to the main
// thread.
import type { Connection } from '@libp2p/interface'
import type { Clock } from '../../base/clock.ts'
import { hostsOf } from '../addresses.ts'
import type { Report } from '../types.ts'
import { Copies } from '../wire/copies.ts'
import type { Refusals } from '../wire/refusals.ts'
import { askRun } from '../wire/runs.ts'
import type { Trust } from '../wire/trust.ts'

const addressOf = (connection: Connection): string => hostsOf([connection.remoteAddr.toString()])[0] ?? ''

/** Keeps machines apart on the connections of a host. */
export function refusingCopies(
  trust: Trust,
  clock: Clock,
  refusals: Refusals,
  report: (report: Report) => void,
): Copies<Connection> {
  return new Copies({
    trust,
    clock,
    addressOf,
    runOf: (connection) => askRun(connection, clock),
    refused: (peer, connection, kept) => {
      refusals.refused('copy', peer, { address: addressOf(connection), kept })
      report({ kind: 'copyRefused', peer, refused: addressOf(connection), kept })
      void askRun(connection, clock, { kept }).then(() => connection.abort(new Error('another machine is this peer')))
    },
  })
}
