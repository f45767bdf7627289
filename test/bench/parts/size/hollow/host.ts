// A process with hollow machines. It does what its parent orders, for all its machines, and answers each order when it
// is done.
import { Slots } from '../../../../../node/base/slots.ts'
import type { ServersDeps } from '../../../../../node/client/remote/servers.ts'
import { createLogger } from '../../../../../node/telemetry/logger.ts'
import { HollowMachine } from './machine.ts'
import { type Received, watchNetwork } from './watches.ts'

export type HostOrder =
  /** These join and start; the cluster then has so many `machines`. */
  | {
      readonly kind: 'add'
      readonly invitation: string
      readonly root: string
      readonly numbers: readonly number[]
      readonly machines: number
    }
  | { readonly kind: 'watch' }
  | { readonly kind: 'tell' }

export interface HostAnswer extends Readonly<Received> {
  /** Machines that cannot go on, each with its reason. */
  readonly failures: readonly string[]
}

/**
 * The machines share a thread: if all shook hands at once, each would give up on its handshakes before they were done,
 * again and again.
 */
const atOnce = new Slots(4)
const logger = createLogger('warn')
const ways: ServersDeps[] = []
const failures: string[] = []
const received: Received = { bytes: 0, renewed: 0, watching: 0 }

async function forEach<Item>(items: readonly Item[], act: (item: Item) => Promise<unknown>): Promise<void> {
  await Promise.all(items.map((item) => atOnce.run(() => act(item))))
}

async function add(machine: HollowMachine, invitation: string, machines: number): Promise<void> {
  await machine.join(invitation)
  ways.push(await machine.start(machines, (why) => failures.push(`${machine.name}: ${why}`)))
}

async function carryOut(order: HostOrder): Promise<void> {
  if (order.kind === 'add')
    await forEach(order.numbers, (number) =>
      add(new HollowMachine(number, order.root, logger), order.invitation, order.machines),
    )
  if (order.kind === 'watch') await forEach(ways, (way) => watchNetwork(way, received))
  process.send?.({ ...received, failures } satisfies HostAnswer)
}

process.on('message', (order: HostOrder) => void carryOut(order))
process.on('disconnect', () => process.exit(0))
