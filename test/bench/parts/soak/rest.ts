// Brings the cluster of `bench soak` into the same state before each sample. What is kept for a time would otherwise
// follow the speed of the last round, and hide a leak or pass for one.
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client } from '../../../../node/client/client.ts'
import { ifNotFound } from '../../../../node/client/errors.ts'
import { configMaps, events } from '../../../../node/client/resource-types.ts'
import { lastSeenMs } from '../../../../node/controllers/event-expiry/controller.ts'
import { historyBytes } from '../../../../node/store/limits.ts'
import { retention, type Soak } from './setup.ts'

const deletionsAtOnce = 32
const fillerBytes = 512 * 1024
/** A machine may need half of the retention to notice an unused image, and another half to remove it. */
const restMs = 2 * retention.unusedImageSeconds * 1000

/** Events last an hour, so no run would see their number level off. The oldest is left to expire. */
async function deleteEvents(client: Client): Promise<void> {
  const resource = client.resource(events)
  const { items } = await resource.list()
  const left = items.toSorted((a, b) => lastSeenMs(a) - lastSeenMs(b)).slice(1)
  while (left.length > 0) {
    const batch = left.splice(0, deletionsAtOnce).map(({ metadata }) => metadata)
    await Promise.all(
      batch.map(({ name = '', namespace }) => resource.delete(name, namespace).catch(ifNotFound(undefined))),
    )
  }
}

/** Fills the history of watches and the Raft log to their limits, which pushes the round's changes out of them. */
async function fillHistory(client: Client): Promise<void> {
  const resource = client.resource(configMaps)
  const data = { filler: ''.padEnd(fillerBytes, randomBytes(1024).toString('hex')) }
  const { name = '' } = (await resource.create({ metadata: { namespace: 'default', generateName: 'filler-' }, data }))
    .metadata
  try {
    for (let written = 0; written < historyBytes; written += fillerBytes) {
      await resource.patch(name, 'default', { data: { written: String(written) } })
    }
  } finally {
    await resource.delete(name, 'default')
  }
}

/**
 * If a box loses its power while it imports an image, containerd keeps the blobs for a day, under a lease. This ends
 * that day early. Leases that never expire stay, and so do all on the server, which is never interrupted.
 */
async function expireLeases({ cluster, boxes }: Soak['site']): Promise<void> {
  const leases = 'ctr -n k8s.io leases'
  const expiring = `${leases} list --quiet 'labels."containerd.io/gc.expire"'`
  const command = `${expiring} | xargs --no-run-if-empty ${leases} delete --sync`
  await Promise.all(boxes.map((box) => cluster.inside(box, 'bash', '-o', 'pipefail', '-c', command)))
}

/** Resolves when the cluster can be sampled. No activity may be running. */
export async function rest({ client, site }: Soak): Promise<void> {
  const imagesRemoved = sleep(restMs)
  await deleteEvents(client)
  await fillHistory(client)
  // The state is written, and then the log is cut.
  await Promise.all([imagesRemoved, sleep(8_000)])
  await expireLeases(site)
}
