// Times and sizes of the choice of paths. Those that wait for an answer grow with the measured round trip.

/** A path that works is probed this often. Longer: a change of address is noticed later; it also keeps NATs open. */
export const probeEveryMs = 1_000
/** In a large cluster each further machine adds this much, so that a machine sends at most 25 probes a second. */
export const probeShareMs = 40
/**
 * A probe is late after one and a half round trips and this long. Then it is repeated, and relays are tried beside it.
 */
export const lateMarginMs = 200
/** Between the repetitions of a late probe. */
export const retryMs = 150
/** A path is down if three more probes stay unanswered: this long after it was late, and one and a half round trips. */
export const downMarginMs = 400
/** The driver ticks this often while anything is waited for. */
export const busyTickMs = 50
/**
 * A tick that comes this much later than it was asked for finds probes unanswered only because nobody has read the
 * answers.
 */
export const stalledMs = 300
/** After such a gap between ticks the machine has slept, and may be anywhere. */
export const sleptMs = 3_000

/** Relays that are tried at a time. */
export const relaysAtOnce = 3
/**
 * How often relays are tried, by how long the machine has been silent: it is most likely off after a while, and speaks
 * first when it is back.
 */
export const searchPaces = [
  { untilMs: 3_000, everyMs: retryMs },
  { untilMs: 15_000, everyMs: 1_000 },
] as const
export const slowSearchMs = 5_000
/** How often a relay is looked for that would replace a path over TCP. */
export const betterSearchMs = 10_000

/**
 * For a handshake and a probe in the own network, and elsewhere. Each failed round adds as much again, up to
 * `patienceMost` times.
 */
export const lanAttemptMs = 300
export const farAttemptMs = 1_000
export const patienceMost = 4
/** How long a machine that was asked to punch leaves the link to the other one. */
export const holdMs = 6_000
/** Pauses between rounds while the other machine is silent. */
export const silentPausesMs = [500, 1_000, 2_000, 4_000, 8_000, 15_000, 30_000] as const
/**
 * Pauses between rounds while a relay carries the traffic. From the third on they outlast what routers remember of a
 * failed round, 30 s.
 */
export const relayedPausesMs = [1_000, 8_000, 40_000, 80_000, 160_000, 300_000] as const
/** The least pause between two rounds, whatever the other machine says. */
export const leastPauseMs = 500
/**
 * A link that has received nothing for this long may be reset. A machine without its daemon answers probes by ICMP,
 * once a second.
 */
export const quietMs = 1_200

/** If a daemon's earlier run is heard this long after a newer one began, the newer one is a copy. */
export const copyAfterMs = 500
/** A run that has been silent for this long is forgotten. */
export const copyWatchMs = 8_000
/** So many runs of one machine's daemon are remembered. */
export const runsMost = 8

/**
 * Sizes of packets that are tried, largest first. WireGuard pads to multiples of 16, but not beyond the MTU of its
 * device.
 */
export const packetSizes = [1_392, 1_360, 1_328, 1_280, 1_184, 1_024] as const
/** Before anything is measured, and through relays: the least that IPv6 permits. */
export const safeMtu = 1_280
/** A size does not pass if so many probes of it are lost while small ones are answered. */
export const sizeMisses = 3
/** The size in use is tried again this often, and a larger one every fourth time. */
export const sizeCheckMs = 15_000

/** Of each sort in an advert; more are refused. */
export const endpointsMost = 4
/** Of the reflexive endpoints so many are told: a symmetric NAT has one for each machine. */
export const reflexiveMost = 2
/** RFC 1035, section 2.3.4. */
export const hostMostChars = 253
/** No message is longer, padding included. */
export const messageMostBytes = 4_096

/** Up to so many machines each has a link with every other. In a larger cluster only those have one that need it. */
export const fullMeshMost = 50
/**
 * A link ends if neither machine has needed it for this long. It outlasts a daemon's restart, while which Pods go on
 * speaking.
 */
export const restAfterMs = 120_000
/** A path counts as in use for this long after traffic was seen on it. */
export const inUseMs = 10_000
/** A path that is kept and not in use is probed this often. */
export const standbyProbeMs = 5_000
/** No path is probed less often: routers forget a flow after 30 s. */
export const slowestProbeMs = 20_000
/** A path that begins at a hub dials nothing for this long, unless the other machine is heard there. */
export const hubFirstMs = 1_000
/** For this long a new path through a relay is only on its way to a better one. */
export const settleMs = 10_000
/**
 * Every machine keeps links with so many hubs. While none answers it tries as many more every so often, up to
 * `hubsMost`.
 */
export const hubsKept = 3
export const hubSearchMs = 15_000
export const hubsMost = 32
/** A hub names each machine to so many others at its address. */
export const neighboursMost = 4
/** How often the driver looks to whom traffic has gone: while a hub carries it, and while it waits for a path. */
export const trafficCheckMs = { carried: 2_000, waiting: 1_000 } as const
