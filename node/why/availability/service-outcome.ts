// What a failure does to one Service: whether a Pod of it goes on, or can start elsewhere with its volumes. Pure.
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod } from '../../objects/generated/core-v1.ts'
import { allowsNode } from '../../objects/pods/node-match.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { namesItsNode } from '../../objects/pods/pinned.ts'
import { evictionTime, taintUnreachable, untoleratedTaint } from '../../objects/pods/tolerations.ts'
import { shortDuration } from '../../objects/times.ts'
import { needsLease } from '../../objects/unique-pods.ts'
import { claimsOf } from '../../objects/volumes/claims.ts'
import { isOwnVolume, onPeerLossAnnotation } from '../../objects/volumes/classes.ts'
import { copiesOf, copySettingsOf, isOn, oneLineSetting, placeSecretOf } from '../../copies/api.ts'
import { isUnfenced } from '../../objects/volumes/fencing.ts'
import { classNameOf, homeOf, reaches } from '../../objects/volumes/matching.ts'
import { kinds } from '../kinds.ts'
import { ifThere, type World } from '../world.ts'
import type { Dependency } from './dependencies.ts'
import type { Failure, Layout } from './layout.ts'
import { failsOver, type Outcome, quorumRemedy, stops } from './outcome.ts'

/** A cluster under one failure. */
export interface Scenario {
  readonly world: World
  readonly layout: Layout
  readonly failure: Failure
}

interface BoundClaim {
  readonly claim: PersistentVolumeClaim
  readonly volume: PersistentVolume
}

const remedies = {
  comeBack: 'Set `copies` and `come_back_after` on the volume; a failover then loses the writes since the last copy.',
  move: 'Move the volume to a public node: `shoal volume move`.',
  copy: 'Keep a copy of the volume elsewhere: raise `copies`, or copy to a bucket. See `shoal volume copies`.',
  oneLine: 'Nodes behind one line do not take over from the only public one: add a node at a third site.',
  byHand: 'The volume would not come back by itself: run `shoal volume recover` then.',
  foreign: 'Use storage that several nodes reach, or a `local-path` volume with copies.',
  replica: 'Run a replica on another node, preferably a public one.',
  placement: 'Add a node that the Pod may run on, or loosen its placement.',
}

/** The name of the Pod's machine. */
export const machineOf = (pod: Pod): string => pod.spec?.nodeName ?? ''

const claimFinder =
  (pod: Pod, world: World) =>
  (name: string): PersistentVolumeClaim | undefined =>
    ifThere(world.get(kinds.claims, pod.metadata.namespace ?? '', name))

/** The claims that a successor of the Pod would need. */
function boundClaims(pod: Pod, world: World): readonly BoundClaim[] {
  return claimsOf(pod)
    .filter(({ isEphemeral }) => !isEphemeral)
    .flatMap(({ name }) => {
      const claim = claimFinder(pod, world)(name)
      const volume = ifThere(world.get(kinds.volumes, '', claim?.spec?.volumeName ?? ''))
      return claim === undefined || volume === undefined ? [] : [{ claim, volume }]
    })
}

/** For a volume whose machine is lost. */
function volumeOutcome({ claim, volume }: BoundClaim, { world, layout, failure: { lost } }: Scenario): Outcome {
  const name = `${claim.metadata.namespace}/${claim.metadata.name}`
  const stays = (remedy: string): Outcome => stops('risk-volume', `the volume ${name} is there`, remedy)
  const storageClass = ifThere(world.get(kinds.storageClasses, '', classNameOf(claim)))
  const afterMs = isOwnVolume(volume) ? copySettingsOf(claim, storageClass)?.comeBackAfterMs : undefined
  const beginsEmpty = storageClass?.metadata.annotations?.[onPeerLossAnnotation] === 'recreate'
  if (afterMs === undefined && !beginsEmpty) {
    if (!isOwnVolume(volume)) return stays(remedies.foreign)
    const isAtHome = layout.hasPublicMachine && !layout.entrances.some((machine) => lost.has(machine.name))
    return stays(isAtHome ? remedies.move : remedies.comeBack)
  }
  const isOnLoneServer = homeOf(volume) === layout.lonePublicMachine
  if (isOnLoneServer && !isOn(oneLineSetting, claim, storageClass)) return stays(remedies.oneLine)
  if (isUnfenced(volume)) return stays(remedies.byHand)
  if (afterMs === undefined) return failsOver('risk-volume', `the volume ${name} starts empty elsewhere`)
  const isInReach = (holder: string): boolean =>
    layout.machines.has(holder) ? !lost.has(holder) : placeSecretOf(holder) !== undefined
  const hasCopy = copiesOf(volume).some(({ holder, damage }) => damage === undefined && isInReach(holder))
  if (!hasCopy) return stays(remedies.copy)
  const isMassLoss = lost.size > 1 && lost.size * 3 > layout.machines.size
  if (isMassLoss) return stays(remedies.byHand)
  return failsOver(
    'risk-volume',
    `the volume ${name} comes back from a copy after ${shortDuration(afterMs)}, without later writes`,
  )
}

function isReplaced(pod: Pod): boolean {
  const owner = controllerOf(pod.metadata)?.kind
  const eviction = evictionTime(pod, [{ key: taintUnreachable, effect: 'NoExecute' }], 0)
  return owner !== undefined && owner !== 'DaemonSet' && eviction.kind !== 'never' && !namesItsNode(pod)
}

function mayRunOn(pod: Pod, node: Node): boolean {
  const taint = untoleratedTaint(pod, node.spec?.taints, ['NoSchedule', 'NoExecute'])
  return node.spec?.unschedulable !== true && taint === undefined && allowsNode(pod, node)
}

/** For a Pod whose machine is lost. */
function replacement(service: string, pod: Pod, scenario: Scenario): readonly Outcome[] {
  const { world, layout, failure } = scenario
  const claims = boundClaims(pod, world)
  const local = claims.filter(({ volume }) => homeOf(volume) !== undefined)
  const ofVolumes = local.map((one) => volumeOutcome(one, scenario))
  if (ofVolumes.some(({ effect }) => effect === 'stops')) return ofVolumes
  if (!isReplaced(pod))
    return [stops('risk-replica', `${service} runs only there, and is not replaced`, remedies.replica)]
  const fits = (node: Node): boolean =>
    mayRunOn(pod, node) && claims.every((one) => local.includes(one) || reaches(one.volume, node))
  const candidates = () =>
    layout.machines.values().filter(({ name, node }) => !failure.lost.has(name) && node !== undefined && fits(node))
  if (candidates().next().done) return [stops('risk-placement', `no other node can run ${service}`, remedies.placement)]
  if (!layout.leavesMajority(failure) || !candidates().some(({ name }) => layout.hasQuorum(name, failure))) {
    return [
      stops(
        'risk-quorum',
        `${service} runs only there, and no quorum is left to replace it`,
        quorumRemedy(layout, failure),
      ),
    ]
  }
  return ofVolumes.length > 0 ? ofVolumes : [failsOver('risk-replica', `${service} starts elsewhere`)]
}

/** Nothing if the failure leaves all Pods of the Service alone. Any one of its Pods is taken to be enough. */
export function serviceOutcomes({ namespace, name, pods }: Dependency, scenario: Scenario): readonly Outcome[] {
  const { world, layout, failure } = scenario
  const service = `${namespace}/${name}`
  const isLost = (pod: Pod): boolean => failure.lost.has(machineOf(pod))
  const goesOn = (pod: Pod): boolean =>
    !isLost(pod) && (!needsLease(pod, claimFinder(pod, world)) || layout.hasQuorum(machineOf(pod), failure))
  if (pods.some(goesOn))
    return pods.some(isLost) ? [failsOver('risk-replica', `other replicas of ${service} serve`)] : []
  if (!pods.every(isLost)) {
    return [stops('risk-fencing', `${service} needs a lease, and the quorum is lost`, quorumRemedy(layout, failure))]
  }
  const ofEach = pods.map((pod) => replacement(service, pod, scenario))
  return ofEach.find((outcomes) => outcomes.every(({ effect }) => effect !== 'stops')) ?? ofEach.flat()
}
