// How often a node checks its own work, and how long each kind may take before it is a symptom.

/** The pause between two checks. */
export const checkEveryMs = 1_000
/** One pause counts at most this much, so that a machine that slept has no work overdue when it wakes. */
export const maxStepMs = 1_500

/** A restart of the container runtime takes less. */
export const runtimeAllowedMs = 6_000
/** Until its first response: after a boot the runtime may start later than the daemon, or be repaired first. */
export const runtimeStartAllowedMs = 60_000

/** A call of nft takes milliseconds, but may wait for the kernel while the networks of many Pods are removed. */
export const nftAllowedMs = 8_000

/** The daemon has run out of descriptors if it cannot open this many more. A new connection and a program need them. */
export const spareDescriptors = 4
/** A burst of connections passes sooner. */
export const descriptorsAllowedMs = 3_000

/** The pause between two probes of the disk. They write nothing. */
export const diskProbeEveryMs = 3_000
/** The pause between two synced writes on a node that has no Raft log, which would write anyway. */
export const diskWriteEveryMs = 30_000
/** While the runtime has created nothing for this long, every probe writes. */
export const slowStartMs = 3_000
/** After this long, another process repeats a probe, to tell the disk from the thread pool. */
export const secondProbeAfterMs = 2_000
/** For a probe that writes nothing. */
export const diskProbeAllowedMs = 5_000
/** For a synced write, and for the wait for a thread of the pool. An SD card under load takes seconds. */
export const diskWriteAllowedMs = 12_000

/** Fewer are too few to start Pods. A limit of 0 would make the node healthy with each file that is deleted. */
export const leastFreeInodes = 256

/** The pause between two readings of the network counters. A follower loses its works after it has lagged for 5 s. */
export const transferCheckEveryMs = 2_000
/** An interface that carries this much may fill a slow home line. */
export const transferBytesPerSecond = 100_000

/** A peer thread that has read no beat for this long hangs. The others have declared the node dead long before. */
export const peerThreadFatalMs = 15_000

/** On an unhealthy node, `shoal doctor` waits this long for its checks. Then it answers without them. */
export const doctorPatienceMs = 10_000

/** How packet loss is measured. */
export const packetLoss = {
  lookEveryMs: 5_000,
  /** With fewer between two looks on the whole machine, no connection is looked at. */
  leastRetransmissions: 3,
  /** The pause after a look has found other causes. A public server always has clients on bad lines. */
  restMs: 10_000,
  /** So many periods between looks are judged together. */
  periods: 4,
  /** A node that has got fewer segments in these periods, such as a dead one, does not count. */
  leastSegments: 20,
  /** Of the segments to each node. A poor wireless link loses a few percent. */
  leastShare: 0.15,
  /** One node to which fewer are sent again shows that the fault is not at this end. */
  cleanShare: 0.05,
  /** A transfer does not explain the loss on a path that is this short: it is no home line. */
  lanRoundTripMs: 5,
} as const
