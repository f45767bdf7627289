// What volumes of a storage driver cost: how much later a Pod is Ready that has one, how long until a StatefulSet runs
// elsewhere with its data when its machine is killed, and whether Pods wait for each other's drivers. The driver is the
// tests' own; its volumes are folders, so that hardly any of the time is the driver's. Before that, what copies of
// `local-path` volumes and their backups cost (parts/volume-copies.ts, parts/volume-backups.ts).
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Client } from '../../node/client/client.ts'
import { events, persistentVolumes, pods, statefulSets } from '../../node/client/resource-types.ts'
import type { PersistentVolumeClaimSpec, Pod, Volume } from '../../node/objects/generated/core-v1.ts'
import { ClusterStorage, diskClass } from '../support/csi/cluster-storage.ts'
import { BenchCluster, describeLoad, isServing, secondsUntil } from './cluster.ts'
import { answer, benchOptions, count, type Figure, timerSpread } from './figures.ts'
import { backupFigures } from './parts/volume-backups.ts'
import { copiesFigures } from './parts/volume-copies.ts'
import { compared, inTurns } from './turns.ts'

const bounds = { withVolumeRatio: 2.5, movedSeconds: 20 } as const
const timeoutSeconds = 60
/** Pods on one peer, one of whose volumes never comes. */
const crowd = 100
const crowdTimeoutSeconds = 150

type Say = (line: string) => void

const claimSpec: PersistentVolumeClaimSpec = {
  storageClassName: diskClass,
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: '8Mi' } },
}

const podOf = (name: string, volumes: readonly Volume[], nodeName?: string): Pod => ({
  metadata: { name, namespace: 'default', labels: { app: 'bench-volumes' } },
  spec: {
    terminationGracePeriodSeconds: 0,
    ...(nodeName === undefined ? {} : { nodeSelector: { 'kubernetes.io/hostname': nodeName } }),
    volumes,
    containers: [
      {
        name: 'main',
        image: 'busybox',
        imagePullPolicy: 'IfNotPresent',
        command: ['sleep', '1000000'],
        volumeMounts: volumes.map((volume) => ({ name: volume.name, mountPath: '/data' })),
      },
    ],
  },
})

/** Seconds from the creation of the Pod until it is Ready. */
async function start(client: Client, name: string, volumes: readonly Volume[]): Promise<number> {
  const startMs = performance.now()
  await client.resource(pods).create(podOf(name, volumes))
  return secondsUntil(startMs, timeoutSeconds, async () => isServing(await client.resource(pods).get(name, 'default')))
}

/** The volumes are there already: to make them is the driver's work. */
async function startsLater(
  client: Client,
  storage: ClusterStorage,
  rounds: number,
  say: Say,
): Promise<readonly Figure[]> {
  for (let round = 0; round < rounds; round++) await storage.make(`bench-${round}`)
  const turns = await inTurns(rounds, {
    ours: (round) =>
      start(client, `bench-full-${round}`, [{ name: 'data', persistentVolumeClaim: { claimName: `bench-${round}` } }]),
    baseline: (round) => start(client, `bench-bare-${round}`, []),
  })
  // Only now: a Pod with a claim waits for Pods that were deleted by force and still run, and that would be measured.
  for (let round = 0; round < rounds; round++) {
    await client.resource(pods).delete(`bench-full-${round}`, 'default')
    await client.resource(pods).delete(`bench-bare-${round}`, 'default')
  }
  for (const { ours, baseline } of turns)
    say(`Ready after ${baseline.toFixed(2)} s, with a volume after ${ours.toFixed(2)} s`)
  return compared(
    {
      name: 'a Pod with a volume Ready',
      unit: 's',
      baseline: 'one without',
      limit: { atMost: bounds.withVolumeRatio },
    },
    turns,
  )
}

async function moves(
  cluster: BenchCluster,
  clients: ReadonlyMap<string, Client>,
  storage: ClusterStorage,
  rounds: number,
  say: Say,
): Promise<readonly Figure[]> {
  const name = 'bench-moves'
  const labels = { app: name }
  const command = ['sh', '-c', 'echo $MACHINE >> /data/log; exec sleep 1000000']
  const main = {
    name: 'main',
    image: 'busybox',
    imagePullPolicy: 'IfNotPresent',
    command,
    env: [{ name: 'MACHINE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  }
  const clientOf = (peer: string): Client => {
    const client = clients.get(peer)
    if (client === undefined) throw new Error(`no client for ${peer}`)
    return client
  }
  const any = clientOf(cluster.names[0] ?? '')
  await any.resource(statefulSets).create({
    metadata: { name, namespace: 'default' },
    spec: {
      serviceName: name,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { terminationGracePeriodSeconds: 1, containers: [main] } },
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimSpec }],
    },
  })
  const homeOf = async (client: Client): Promise<string | undefined> =>
    (await client.resource(pods).list({ namespace: 'default', labelSelector: `app=${name}` })).items.find(isServing)
      ?.spec?.nodeName
  const took: number[] = []
  const visited: string[] = []
  for (let round = 0; round < rounds; round++) {
    let victim = ''
    const whole = await secondsUntil(
      performance.now(),
      timeoutSeconds,
      async () => {
        victim = (await homeOf(any)) ?? ''
        return victim !== '' && (await cluster.allReady(any))
      },
      500,
    )
    if (Number.isNaN(whole)) throw new Error(`the Pod was not Ready within ${timeoutSeconds} s, or not all Nodes`)
    visited.push(victim)
    const observer = clientOf(cluster.others(victim)[0] ?? '')
    const startMs = performance.now()
    await cluster.local.killMachine(victim)
    took.push(
      await secondsUntil(startMs, timeoutSeconds, async () => ![undefined, victim].includes(await homeOf(observer))),
    )
    const [volume] = (await observer.resource(persistentVolumes).list()).items.filter(
      ({ spec }) => spec?.claimRef?.name === `data-${name}-0`,
    )
    const log = readFileSync(join(storage.store.content(volume?.spec?.csi?.volumeHandle ?? ''), 'log'), 'utf8').split(
      '\n',
    )
    if (visited.some((machine, number) => log[number] !== machine))
      throw new Error(`the data did not come along: ${log.join()} after ${visited.join()}`)
    say(`${victim} killed: its Pod was Ready elsewhere with its data after ${took.at(-1)?.toFixed(2)} s`)
    await cluster.local.startMachine(victim)
    // A machine that has started does not answer yet, and whatever comes next may ask this one.
    const back = await secondsUntil(performance.now(), timeoutSeconds, () => cluster.allReady(clientOf(victim)), 500)
    if (Number.isNaN(back)) throw new Error(`${victim} was not back within ${timeoutSeconds} s`)
  }
  return timerSpread('machine killed: StatefulSet Ready elsewhere with its data', took, 's', bounds.movedSeconds)
}

/** Says of each Pod that is not Ready how far it has come, and what it was told last. */
async function explainWaiting(client: Client, say: Say): Promise<void> {
  const told = (await client.resource(events).list({ namespace: 'default' })).items
  const { items } = await client.resource(pods).list({ namespace: 'default', labelSelector: 'app=bench-volumes' })
  for (const { metadata, spec, status } of items.filter((pod) => !isServing(pod))) {
    const last = told.findLast(({ involvedObject }) => involvedObject.uid === metadata.uid)
    say(
      `${metadata.name} on ${spec?.nodeName ?? 'no peer'}: ${status?.containerStatuses?.[0]?.state?.waiting?.message ?? status?.phase}; ${last?.message ?? 'no event'}`,
    )
  }
}

/** One driver call hangs for ever; all other Pods of the peer must get their volumes. */
async function crowded(
  client: Client,
  peer: string,
  storage: ClusterStorage,
  podCount: number,
  say: Say,
): Promise<readonly Figure[]> {
  storage.store.order('NodeStageVolume', { kind: 'hang', times: 1 })
  const startMs = performance.now()
  const volumes = [{ name: 'data', ephemeral: { volumeClaimTemplate: { spec: claimSpec } } }]
  // On one connection, as kubectl does. The daemons have a higher priority, so 100 handshakes at once can time out.
  for (let number = 0; number < podCount; number++) {
    await client.resource(pods).create(podOf(`bench-crowd-${number}`, volumes, peer))
  }
  let ready = 0
  const took = await secondsUntil(
    startMs,
    crowdTimeoutSeconds,
    async () => {
      ready = (
        await client.resource(pods).list({ namespace: 'default', labelSelector: 'app=bench-volumes' })
      ).items.filter(isServing).length
      return ready >= podCount - 1
    },
    500,
  )
  say(
    `${ready} of ${podCount} Pods with volumes were Ready on one peer after ${took.toFixed(2)} s, while a driver call for one of them hung`,
  )
  if (ready < podCount - 1) await explainWaiting(client, say)
  return [
    count(`of ${podCount} Pods with volumes on one peer, Ready while one driver call hangs`, ready, 'Pods', {
      atLeast: podCount - 1,
    }),
  ]
}

async function csiFigures(isQuick: boolean, say: Say): Promise<readonly Figure[]> {
  const cluster = await BenchCluster.open(undefined)
  let storage: ClusterStorage | undefined
  try {
    storage = await ClusterStorage.start({
      home: cluster.home,
      kubeconfig: cluster.local.kubeconfig,
      machines: cluster.names.length,
    })
    const clients = new Map<string, Client>()
    for (const name of cluster.names) clients.set(name, await cluster.client(name))
    const [[peer, client] = []] = clients
    if (peer === undefined || client === undefined) throw new Error('the cluster has no peer')
    return [
      ...(await startsLater(client, storage, isQuick ? 2 : 10, say)),
      ...(await moves(cluster, clients, storage, isQuick ? 1 : 3, say)),
      ...(await crowded(client, peer, storage, isQuick ? 10 : crowd, say)),
    ]
  } finally {
    await storage?.stop()
    await cluster.close()
  }
}

const parts = { copies: copiesFigures, backups: backupFigures, csi: csiFigures }

async function main(): Promise<number> {
  const options = benchOptions(process.argv.slice(2))
  const say = (line: string): void => void (options.json ? process.stderr : process.stdout).write(`${line}\n`)
  const known = Object.keys(parts)
  const chosen = options.only?.split(',') ?? known
  if (chosen.some((name) => !known.includes(name))) {
    say(`--only takes ${known.join(', ')}`)
    return 2
  }
  const figures: Figure[] = []
  for (const [name, measure] of Object.entries(parts)) {
    if (chosen.includes(name)) figures.push(...(await measure(options.quick, say)))
  }
  say(describeLoad())
  return answer(figures, options, (line) => process.stdout.write(`${line}\n`))
}

process.exitCode = await main()
