// Times and sizes of the tunnel's driver. Those of the choice of paths are in protocol/paths/limits.ts.

/** Inside the tunnel, at the link addresses: the UDP port on which machines speak about their paths. */
export const pathsPort = 7448

/** A program that sets the device is killed after this long, and everything is set anew. */
export const commandTimeoutMs = 10_000
/** A device that is silent for this long is replaced, which breaks all its links. Overload must not be enough. */
export const hungDeviceMs = 60_000
/** After a failure the device is set anew this much later. */
export const retryMs = 1_000
/**
 * How often the device is asked about its links: while one is being made, and otherwise. The latter also notices that
 * it is gone.
 */
export const eagerSampleMs = 200
export const idleSampleMs = 3_000
/** The same while there is no other machine. Each question starts two processes. */
export const aloneSampleMs = 30_000
/** How often the machine's addresses are looked at. */
export const placeCheckMs = 900
/** A DNS name that is not resolved in this time is passed over. */
export const lookupMs = 3_000
/** What is kept on disk is written this long after it has changed. */
export const keepAfterMs = 1_000
/** A removed machine's key works for this long, in which it hears that it was removed. */
export const removalGraceMs = 1_500

/** The largest packet in the tunnel, as `wg-quick` has it: it fits lines with PPPoE, too. */
export const mtuMost = 1_420
/** IPv4, UDP and WireGuard. */
export const overheadBytes = 60
/** The time to live of a packet that punches: the own router takes one, and the next drops it. */
export const punchTtl = 2
export const punchSeconds = 3

/** Routes into the tunnel yield to those of VXLAN while a cluster moves. Behind both stand routes that refuse. */
export const routeMetric = 2_048
export const refusalMetric = 4_096

/** A TCP connection that carries datagrams is made anew this long after it broke. */
export const reconnectMs = 250
/** Pauses between trials of UDP beside a TCP connection: the first, doubled up to the last. */
export const udpTrialFirstMs = 1_000
export const udpTrialMostMs = 60_000
/** So many datagrams are copied in one trial. */
export const udpTrialDatagrams = 3

/** A router is asked to map the port for this long, and again this often: it may have restarted. */
export const mappingLifeMs = 3_600_000
export const mappingRenewMs = 600_000
/** How long a router has to answer. */
export const mappingTimeoutMs = 5_000

/** More messages about paths than these in a second from one link are dropped. */
export const messagesPerSecond = 500

/**
 * In a large cluster the kernel remembers for so long to which machines packets have gone. It outlasts the time between
 * two looks.
 */
export const trafficSeconds = 5
/** An answer about paths is no longer, so that it fits into one frame; the best paths are left out. */
export const viewMostBytes = 48_000
