// The part of `bench size` about connections: one peer gossips what was agreed to others, all of them real libp2p hosts
// on loopback. The publisher runs in a process of its own, since what it costs to reach one more peer is what is
// measured. It prints one JSON object.
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { silentLogger } from '../../../node/base/logger.ts'
import { noMetrics } from '../../../node/base/metrics.ts'
import { createPeerKey, peerKeyBytes, peerKeyFromBytes, type PeerKey } from '../../../node/identity/peer-key.ts'
import { Gossip, gossipTopic } from '../../../node/peer/wire/gossip.ts'
import { Host } from '../../../node/peer/wire/host.ts'
import { Refusals } from '../../../node/peer/wire/refusals.ts'
import { Trust } from '../../../node/peer/wire/trust.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { chainOf } from '../../../protocol/message/chain.ts'
import type { Entry } from '../../../protocol/message/entry.ts'

export interface WireAnswer {
  /** Processor time of the publisher for a batch and each peer that it goes to, in milliseconds. */
  readonly sendMs: number
}

/** What the process of the others is told: everybody's keys, and where the publisher listens. */
interface Audience {
  readonly keys: readonly string[]
  readonly addresses: readonly string[]
}

const cluster = { cluster: 'c0ffee', incarnation: 1 }
const clock = systemClock()
const greeting = '/bench/greeting'
const others = 16
const batches = 200
const everyMs = 20
const settleMs = 5_000
const [role = '', batchBytes = '8000'] = process.argv.slice(2)

const wait = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))
const keyOf = (text: string): PeerKey => peerKeyFromBytes(Buffer.from(text, 'base64'), '')

async function start(
  key: PeerKey,
  members: readonly PeerKey[],
): Promise<{ readonly host: Host; readonly gossip: Gossip }> {
  const trust = new Trust(
    '',
    members.map(({ peerId }) => peerId),
    [],
  )
  const host = await Host.create(trust, { key: key.key, listen: ['/ip4/127.0.0.1/tcp/0'], topic: gossipTopic(cluster) })
  const refusals = new Refusals({ clock, logger: silentLogger, metrics: noMetrics })
  const gossip = new Gossip(
    { host, trust, clock, logger: silentLogger, refusals, key, cluster, isPresent: () => true },
    () => undefined,
  )
  await gossip.start()
  await host.handle(greeting, (_from, stream) => void stream.close())
  return { host, gossip }
}

/** The others: each connects with the publisher, one after the other, and listens. */
async function listen({ keys, addresses }: Audience): Promise<void> {
  const members = keys.map(keyOf)
  const [publisher, ...rest] = members
  for (const key of rest) {
    const { host } = await start(key, members)
    await (await host.open(publisher?.peerId ?? '', addresses, greeting)).close()
  }
  process.send?.('connected')
}

async function publish(): Promise<WireAnswer> {
  const members = await Promise.all(Array.from({ length: others + 1 }, () => createPeerKey()))
  const [self] = members
  if (self === undefined) throw new Error('no key')
  const { host, gossip } = await start(self, members)
  const publishOne = (index: number): void => {
    const entries: readonly Entry[] = [
      {
        term: 1,
        index,
        timeMs: 1,
        body: {
          kind: 'command',
          proposal: { peer: self.peerId, counter: index },
          command: new Uint8Array(Number(batchBytes)),
        },
      },
    ]
    gossip.publish({
      cluster,
      leader: self.peerId,
      term: 1,
      first: index,
      last: index,
      chain: chainOf(entries),
      entries,
    })
  }
  const costOfBatches = async (first: number): Promise<number> => {
    const before = process.cpuUsage()
    for (let number = 0; number < batches; number++) {
      publishOne(first + number)
      await wait(everyMs)
    }
    const { user, system } = process.cpuUsage(before)
    return (user + system) / 1000 / batches
  }
  await costOfBatches(1)
  const aloneMs = await costOfBatches(1 + batches)
  const child = fork(import.meta.filename, ['audience'], { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] })
  try {
    const audience: Audience = {
      keys: members.map((key) => Buffer.from(peerKeyBytes(key)).toString('base64')),
      addresses: host.addresses(),
    }
    child.send(audience)
    await once(child, 'message')
    await wait(settleMs)
    await costOfBatches(1 + 2 * batches)
    const togetherMs = await costOfBatches(1 + 3 * batches)
    return { sendMs: (togetherMs - aloneMs) / others }
  } finally {
    child.kill('SIGKILL')
  }
}

if (role === 'audience') process.once('message', (audience: Audience) => void listen(audience))
else process.stdout.write(JSON.stringify(await publish()), () => process.exit(0))
