// What to do about each reason that the scheduler gives for not placing a Pod. Pure.
import { type NodeRejection, ownRejections } from '../scheduling/rejections.ts'

export { ownRejections }

const together = 'The rules about which Pods may be together leave no place: relax them, or add a node.'

const remedies: Readonly<Record<Exclude<NodeRejection['kind'], 'other'>, string>> = {
  insufficient: 'Request less in resources.requests, stop something else, or add a node.',
  tooManyPods: 'Stop other Pods, or add a node.',
  taint: 'Tolerate the taint, or take it off a Node (`kubectl taint`).',
  volumeElsewhere: 'Its volume is on a Node that cannot take it: `shoal why node/NAME` says why.',
  nodeAffinity: 'No Node has the labels that the Pod wants: change nodeSelector or affinity, or label a Node.',
  hostPorts: 'Every Node has something on that host port already.',
  userNamespaces:
    'A Node needs containerd 2.0, runc 1.2 and Linux 6.3 or later, and Shoal must run as root there. ' +
    'Or leave out hostUsers: false.',
  imageVolumes: 'Install containerd 2.1 or later on a Node, or copy the files into an emptyDir in an init container.',
  groupsPolicy: 'Install containerd 2.0 or later on a Node, or leave out supplementalGroupsPolicy.',
  cordoned: 'Nodes are cordoned: `kubectl uncordon` opens them again.',
  suspected: '',
  podAffinity: together,
  antiAffinity: together,
  othersAntiAffinity: together,
  spread: together,
  spreadLabel: together,
}

/** Parts of free text, such as a whole message, with what helps. The first that is found counts. */
const placing: readonly (readonly [RegExp | string, string])[] = [
  [
    /selector #\d+: CEL/,
    'A selector of its claim or class fails on a device: ask with has() whether the device has the attribute.',
  ],
  [
    /allocate all claims|allocate devices/,
    'No Node has free devices that meet its claims: compare `kubectl get resourceclaims,resourceslices -o yaml`.',
  ],
  [
    /device class .* does not exist/,
    'Install the driver that brings the class, or name one of `kubectl get deviceclasses`.',
  ],
  [
    /resource ?claim|device binding/i,
    'Its claim of devices cannot be used: see `kubectl describe resourceclaims`, and the events of the Pod.',
  ],
  [/Insufficient /, remedies.insufficient],
  [/Too many pods/, remedies.tooManyPods],
  [/untolerated taint/, remedies.taint],
  [/volume node affinity/, remedies.volumeElsewhere],
  [/node affinity|node selector/, remedies.nodeAffinity],
  [/unbound|persistentvolumeclaim/i, 'Its volume claim cannot be used yet: `shoal why pvc/NAME` says why.'],
  [/free ports/, remedies.hostPorts],
  [ownRejections.userNamespaces, remedies.userNamespaces],
  [ownRejections.imageVolumes, remedies.imageVolumes],
  [ownRejections.groupsPolicy, remedies.groupsPolicy],
  [/required features/, 'Upgrade kernel, container runtime or Shoal on a node, or do without that feature.'],
  [/unschedulable/, remedies.cordoned],
  [/pod affinity|anti-affinity|topology spread/, together],
]

/** What helps against something that the scheduler says; empty if nothing is known to. */
export const placingRemedy = (said: string): string =>
  placing.find(([part]) => (typeof part === 'string' ? said.includes(part) : part.test(said)))?.[1] ?? ''

/** The same for one reason. */
export const remedyFor = (rejection: NodeRejection): string =>
  rejection.kind === 'other' ? placingRemedy(rejection.text) : remedies[rejection.kind]
