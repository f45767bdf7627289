// The limits of the controllers: what is bounded, and what happens at the bound.

/** Keys that wait in one controller's queue; more are refused and everything is added anew when it has emptied. */
export const queueCapacity = 100_000

/** Keys that one controller works on at once. */
export const queueConcurrency = 8

/** Wait after a key's first failure; doubles with each further one. */
export const backoffBaseMs = 5
export const backoffMostMs = 30_000

/** Pods that one run of a ReplicaSet creates or deletes; the rest follows in the next run. */
export const podBurst = 500

/**
 * While at least `fewestPods` of a ReplicaSet are not ready, it counts those that have become so after `msPerPod` for each that has not.
 * Longer: its status and a rollout lag. Without the wait each Pod costs two more writes, and several looks at all the others.
 */
export const progressWait = { fewestPods: 10, msPerPod: 15, mostMs: 1_000 } as const

/** An owner looks at so many orphans of its namespace one by one; more are found by their labels, for which an index is made. */
export const fewOrphans = 100

/**
 * A look at a DaemonSet is one at all nodes. From `fewestNodes` on, changes of its Pods and of nodes gather for `msPerNode` for each node,
 * so that these looks take a small share of the thread. Longer: its status and a rollout lag.
 */
export const daemonWait = { fewestNodes: 100, msPerNode: 0.25 } as const

/** Endpoints in one slice; more open another slice (Kubernetes concepts, EndpointSlices). */
export const endpointsPerSlice = 100

/** Addresses in an Endpoints object; more are left out and an annotation says so. */
export const endpointsPerObject = 1_000

/** Wait before a namespace that still has content is looked at again, should no deletion have been seen before. */
export const namespaceRecheckMs = 5_000

/** Old Pods kept after they ended; the oldest beyond are deleted. */
export const endedPodsKept = 12_500
/** Evicted Pods kept of one ReplicaSet; the oldest beyond are deleted. One that leaks leaves another every few minutes, for years. */
export const evictedPodsKept = 20

/** Kinds of objects that namespaces which are being deleted are searched for at the same time. More: deleted sooner, and others' requests wait. */
export const namespaceKindsAtOnce = 16

/** From this many peers on, many deaths at once hold evictions back. */
export const brakeLeastPeers = 10

/** How long evictions wait after many peers died at once. */
export const brakeHoldMs = 60_000

/**
 * From `brakeLeastPeers` on, only this share of the machines, and at least so many, begin to lose their Pods in one
 * period. Further dead machines wait for their turn.
 */
export const evictionRate = { periodMs: 10_000, share: 0.01, leastMachines: 3 } as const

/** While its eviction is held back, the Pods of a dead machine stay Ready for so long: Kubernetes' grace for a Node. */
export const heldReadyMs = 50_000

/** Silence of a kubelet that is no known member before its node counts as gone. */
export const heartbeatLimitMs = 40_000

/** How long after its Node is Ready again a retained Pod is preferred to its replacement. Then both rank as usual. */
export const retainedAfterReturnMs = 60_000

/** The marks go sooner, once all retained Pods of the Node have been ready for so long. */
export const retainedWhileReadyMs = 10_000

/** A machine that runs without its daemon keeps its Pods for this long: a crash, a second one and an update take less. */
export const daemonReturnMs = 60_000

/** How often such a machine is asked whether it still runs. */
export const outageLookMs = 1_000
/** How often a node that keeps its Pods for lack of a ready node is checked again. */
export const readyNodeLookMs = 30_000

/** What waits for a higher feature level looks this often: no event announces it. */
export const featureLevelPollMs = 5_000

/** How often the leader is asked again whether the lease of a gone node is over. */
export const takeoverPollMs = 250

/** How often a holder of the work says that its loops turn. */
export const progressEveryMs = 1_000

/** Life of an Event object after it was last seen. */
export const eventLifeMs = 3_600_000

/** Wait after a Job's first failed Pod; doubles with each further one. */
export const jobBackoffBaseMs = 10_000
export const jobBackoffMostMs = 600_000

/** A CronJob that slept through more times than these says so. */
export const missedStartsMost = 100

/** Longest wait of a timer; what comes later is looked at again then. */
export const longestWaitMs = 3_600_000

/** Age of a DaemonSet's Pod that has ended before it is replaced: one that always fails is no busy loop. */
export const daemonRetryMs = 10_000

/** An evicted Pod that has not begun to end after this time counts as there again. */
export const disruptionUnconfirmedMs = 120_000

/** What a claim or a Pod waits for is told again after this time, while it is still so. */
export const volumeRetellMs = 900_000

/** How often a disruption budget asks for the size of owners that no informer watches. */
export const foreignScaleEveryMs = 30_000
/** What waits for a higher feature level looks so often whether the cluster has reached it. */
export const levelLookMs = 5_000

/** If the time moves by more at once, all objects are looked at again. */
export const timeMovedMs = 30_000

/** A Pod on an excluded node has this long to start, to be ready again, or to end after its grace period. */
export const unhealthyPatienceMs = 5_000
/** How often the Pods of an excluded node are looked at. */
export const unhealthyLookMs = 2_000

/**
 * A dead member that the tunnel has heard so shortly before its death, or since, still runs. No member is declared
 * dead after a shorter silence.
 */
export const heardBeforeDeathMs = 1_800
/** It counts as gone once the tunnel has heard nothing for this long. The daemons probe each other every second. */
export const heardLatelyMs = 5_000
