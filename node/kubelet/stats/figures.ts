// What the kubelet's metrics say that nobody counts: it is looked up whenever somebody asks for them. What cannot be
// found out is left out, and the other figures are there all the same.
import { X509Certificate } from 'node:crypto'
import type { Clock } from '../../base/clock.ts'
import type { Family } from '../../base/exposition.ts'
import { lookedUp } from '../../base/metrics.ts'
import type { LabelValues, Metrics } from '../../base/metrics.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import {
  certificateSeconds,
  claimAvailable,
  claimCapacity,
  claimInodes,
  claimInodesFree,
  claimInodesUsed,
  claimUsed,
  nodeName,
  volumes,
} from '../metrics.ts'
import { neededVolumes } from '../spec/needed-volumes.ts'
import type { Room } from '../volumes/guarded-paths.ts'
import { pluginOf } from '../volumes/ready-volumes.ts'
import type { ReadyVolume } from '../volumes/ready-volumes.ts'

export interface FiguresDeps {
  readonly metrics: Metrics
  readonly clock: Pick<Clock, 'wallMs'>
  readonly pods: () => readonly Pod[]
  readonly readyVolumes: () => readonly ReadyVolume[]
  readonly roomOf: (volume: ReadyVolume) => Promise<Room | undefined>
  /** PEM of the server's certificate now. */
  readonly certificate: () => string | undefined
}

type Values<Label extends string> = readonly (readonly [LabelValues<Label>, number])[]

/** Has the metrics tell of this kubelet from now on. */
export function recordFigures(deps: FiguresDeps, node: string): void {
  deps.metrics.gauge(nodeName).set({ node }, 1)
  deps.metrics.lookUp(async () => {
    const certificate = deps.certificate()
    const leftMs =
      certificate === undefined ? [] : [new X509Certificate(certificate).validToDate.getTime() - deps.clock.wallMs()]
    return [
      lookedUp(
        certificateSeconds,
        leftMs.map((ms) => [{}, Math.round(ms / 1000)]),
      ),
      lookedUp(volumes, countVolumes(deps)),
      ...(await measureClaims(deps)),
    ]
  })
}

function countVolumes({ pods, readyVolumes }: FiguresDeps): Values<'plugin_name' | 'state'> {
  const wanted = pods()
    .filter((pod) => !isPodTerminal(pod))
    .flatMap(neededVolumes)
    .map(pluginOf)
  const count = (state: string, plugins: readonly string[]): Values<'plugin_name' | 'state'> =>
    [...Map.groupBy(plugins, (plugin) => plugin)].map(([plugin, own]) => [{ plugin_name: plugin, state }, own.length])
  return [
    ...count('desired_state_of_world', wanted),
    ...count(
      'actual_state_of_world',
      readyVolumes().map(({ plugin }) => plugin),
    ),
  ]
}

/** The file systems under the volumes of claims. */
async function measureClaims({ readyVolumes, roomOf }: FiguresDeps): Promise<readonly Family[]> {
  // One that several Pods use is one.
  const claimed = new Map(
    readyVolumes().flatMap((volume) =>
      volume.claim === undefined
        ? []
        : [[`${volume.claim.namespace}/${volume.claim.name}`, { claim: volume.claim, volume }] as const],
    ),
  )
  const measured = await Promise.all(
    [...claimed.values()].map(async ({ claim, volume }) => {
      const found = await roomOf(volume)
      return found === undefined
        ? []
        : [{ labels: { namespace: claim.namespace, persistentvolumeclaim: claim.name }, found }]
    }),
  )
  const all = measured.flat()
  const say = (spec: typeof claimCapacity, figure: (found: (typeof all)[number]['found']) => number): Family =>
    lookedUp(
      spec,
      all.map(({ labels, found }) => [labels, figure(found)]),
    )
  return [
    say(claimCapacity, ({ bytes }) => bytes),
    say(claimAvailable, ({ availableBytes }) => availableBytes),
    say(claimUsed, ({ bytes, freeBytes }) => bytes - freeBytes),
    say(claimInodes, ({ inodes }) => inodes),
    say(claimInodesFree, ({ freeInodes }) => freeInodes),
    say(claimInodesUsed, ({ inodes, freeInodes }) => inodes - freeInodes),
  ]
}
