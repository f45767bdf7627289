// The limits of the scheduler: what is bounded, and what happens at the bound.

/** Wait of a Pod after its first failed attempt; doubles with each further one. */
export const podBackoffBaseMs = 1_000
export const podBackoffMostMs = 10_000
/** The same of one that no node can take because something is missing that others make in a moment, such as the claim of an ephemeral volume. */
export const refusedBackoffBaseMs = 10

/** An unschedulable Pod is tried again after this time even if nothing happened that could help it. */
export const unschedulableRetryMs = 300_000

/** Bindings on their way at once; at the bound no further Pod is looked at. Those that only wait for a volume do not count. */
export const bindingsInFlightMost = 64

/** Nodes that can take a Pod and are compared for it. If the cluster has more, they are a sample; Kubernetes' samples are at least as large. */
export const comparedNodesMost = 100

/** Nodes that are compared when Pods must make room for a more important one; the others are not looked at. */
export const preemptionNodesMost = 20

/** Pods decided in one turn before others get the thread. */
export const podsPerTurn = 50
/** A turn begins no further decision after this time: to find out who must make room takes long in a large cluster. */
export const turnMostMs = 100

/** How often a holder of the work says that its loop turns. */
export const progressEveryMs = 1_000

/** Wait for the volumes of a Pod that has found its node after which the Pod is told what it waits for. */
export const volumeBindingTellMs = 30_000
/** Longest such wait; then the Pod gives up its place and is tried again. */
export const volumeBindingMostMs = 600_000

/** How long a node must be available before a displaced Pod returns. Doubles with each return of the workload. */
export const returnStableMs = 60_000
export const returnStableMostMs = 3_600_000
/** Returns of a workload are forgotten this long after the last one. */
export const returnMemoryMs = 2 * returnStableMostMs
/** How often displaced Pods are looked at. */
export const returnLookEveryMs = 5_000
/** A return is given up if the new Pod has no better node after this time, as under a full quota. */
export const returnPlacingMostMs = 30_000
/** The new Pod is ready for at least this long before the old one ends, so that every proxy knows it. */
export const returnReadySeconds = 5
/** Workloads that wait for a look, and those that are looked at side by side. Further ones are queued later. */
export const returnQueue = { capacity: 10_000, concurrency: 2, backoffBaseMs: 1_000, backoffMostMs: 30_000 }
