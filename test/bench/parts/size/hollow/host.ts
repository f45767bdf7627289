// A process with hollow machines. It does what its parent orders, for all its machines, and answers each order when it is done.
import { Slots } from '../../../../../node/base/slots.ts'
import type { ServersDeps } from '../../../../../node/client/remote/servers.ts'
import { createLogger } from '../../../../../node/telemetry/logger.ts'
import { HollowMachine } from './machine.ts'
import { type Received, watchNetwork } from './watches.ts'

export type HostOrder =
  | { readonly kind: 'join'; readonly invitation: string; readonly root: string; readonly numbers: readonly number[] }
  | { readonly kind: 'start'; readonly machines: number }
  | { readonly kind: 'watch'; readonly resourceVersion: string }
  | { readonly kind: 'tell' }

export interface HostAnswer extends Readonly<Received> {
  /** Machines that cannot go on, each with its reason. */
  readonly failures: readonly string[]
}

/** The machines share a thread: if all shook hands at once, each would give up on its handshakes before they were done, again and again. */
const atOnce = new Slots(4)
const logger = createLogger('warn')
const machines: HollowMachine[] = []
const ways: ServersDeps[] = []
const failures: string[] = []
const received: Received = { bytes: 0, ended: 0 }

async function forEach<Item>(items: readonly Item[], act: (item: Item) => Promise<unknown>): Promise<void> {
  await Promise.all(items.map((item) => atOnce.run(() => act(item))))
}

async function carryOut(order: HostOrder): Promise<void> {
  if (order.kind === 'join') {
    machines.push(...order.numbers.map((number) => new HollowMachine(number, order.root, logger)))
    await forEach(machines, (machine) => machine.join(order.invitation))
  }
  if (order.kind === 'start') {
    await forEach(machines, async (machine) => ways.push(await machine.start(order.machines, (why) => failures.push(`${machine.name}: ${why}`))))
  }
  if (order.kind === 'watch') await forEach(ways, (way) => watchNetwork(way, order.resourceVersion, received))
  process.send?.({ ...received, failures } satisfies HostAnswer)
}

process.on('message', (order: HostOrder) => void carryOut(order))
process.on('disconnect', () => process.exit(0))
