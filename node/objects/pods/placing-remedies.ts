// What to do about each reason that the scheduler gives for not placing a Pod. Pure.

/** The reasons that Kubernetes' scheduler does not have. Nodes of other versions compare them, so they never change. */
export const ownRejections = {
  suspected: 'node(s) were suspected to be down',
  userNamespaces: "node(s) didn't support user namespaces",
  imageVolumes: "node(s) didn't support image volumes",
  groupsPolicy: "node(s) didn't support supplementalGroupsPolicy Strict",
} as const

/** Parts of what the scheduler says, with what helps. The first that is found counts. */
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
  [/Insufficient /, 'Request less in resources.requests, stop something else, or add a node.'],
  [/Too many pods/, 'Stop other Pods, or add a node.'],
  [/untolerated taint/, 'Tolerate the taint, or take it off a Node (`kubectl taint`).'],
  [/volume node affinity/, 'Its volume is on a Node that cannot take it: `shoal why node/NAME` says why.'],
  [
    /node affinity|node selector/,
    'No Node has the labels that the Pod wants: change nodeSelector or affinity, or label a Node.',
  ],
  [/unbound|persistentvolumeclaim/i, 'Its volume claim cannot be used yet: `shoal why pvc/NAME` says why.'],
  [/free ports/, 'Every Node has something on that host port already.'],
  [
    ownRejections.userNamespaces,
    'A Node needs containerd 2.0, runc 1.2 and Linux 6.3 or later, and Shoal must run as root there. Or leave out hostUsers: false.',
  ],
  [
    ownRejections.imageVolumes,
    'Install containerd 2.1 or later on a Node, or copy the files into an emptyDir in an init container.',
  ],
  [ownRejections.groupsPolicy, 'Install containerd 2.0 or later on a Node, or leave out supplementalGroupsPolicy.'],
  [/required features/, 'Upgrade kernel, container runtime or Shoal on a node, or do without that feature.'],
  [/unschedulable/, 'Nodes are cordoned: `kubectl uncordon` opens them again.'],
  [
    /pod affinity|anti-affinity|topology spread/,
    'The rules about which Pods may be together leave no place: relax them, or add a node.',
  ],
]

/** What helps against something that the scheduler says; empty if nothing is known to. */
export const placingRemedy = (said: string): string =>
  placing.find(([part]) => (typeof part === 'string' ? said.includes(part) : part.test(said)))?.[1] ?? ''
