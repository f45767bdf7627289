// Every number of membership in a large cluster. A silent machine is suspected after 3.2 s at most and dead 3 s later;
// with a lost message on each way every machine knows it within 10 s. As in small clusters, round trips to distant
// machines are added.

/** So many holders an attached machine stays connected with: the one that hears its heartbeats, and the next. */
export const attachedHolders = 2

/**
 * The holders of a machine's own zone come first, unless each of them would get more than so many times its even share.
 */
export const nearShareMost = 2

/** How often an attached machine tells its holder that it lives. It asks for its lease as often. */
export const heartbeatMs = 2_000
/** A heartbeat without an answer is repeated after this long. */
export const heartbeatAgainMs = 300

/** A holder that does not answer for so long, and so many round trips, is given up. */
export const holderSilentMs = 1_100
export const holderSilentRoundTrips = 6
/** So many holders are tried at once after the first and the second silence: a third of them may have gone together. */
export const searchWidths: readonly number[] = [2, 4]
/**
 * After that, and after a start, they are tried one by one for so long each: handshakes of hundreds of machines take
 * their time.
 */
export const searchSlowMs = 3_000
/** A holder that was given up comes last for so long. */
export const avoidedMs = 30_000
/** A machine that no holder answers for so long takes itself for cut off. */
export const cutOffMs = 5_000
/**
 * After so long it takes the holders for dead, and so dials them anew: TCP tries an old connection ever more seldom.
 * Shorter: holders that are overrun get more handshakes; longer: whatever waits for a holder's answer waits longer.
 */
export const holdersDeadMs = 20_000

/**
 * A holder hears a machine no more if its heartbeat is so late. The round trips leave room for a packet that is lost
 * four times in a row.
 */
export const heartbeatLateMs = 1_200
export const heartbeatLateRoundTrips = 14
/** The same after a connection was lost: a machine that lives has noticed it too, and dials at once. */
export const reconnectMs = 500

/** A machine that no holder hears is suspected, and dead after this long. A daemon that crashed is back by then. */
export const unheardDeadMs = 3_000

/** Whom a dead holder heard last counts as heard for so long: they are looking for another. */
export const orphanedMs = 1_500

/** A holder tells the others whom it hears at most this often. */
export const listPauseMs = 100
/** It compares the versions of all lists with one of them this often. */
export const compareListsMs = 1_000

/**
 * A holder tells its machines of changes at most this often, and no more than one machine in `pushEachMs` on average.
 */
export const pushPauseMs = 200
export const pushEachMs = 4

/** When an overloaded holder slows heartbeats down, and how far. */
export const paceLimits = {
  /** Heartbeats and their timeouts take at most so many times as long: a machine that died must still be found. */
  slowest: 4,
  /** The heartbeats of fewer machines are no load worth slower healing. */
  leastMachines: 20,
  /** The load is judged over periods of this length. */
  reviewMs: 5_000,
  /** A holder is overloaded if it was late for this share of a period. */
  lateShare: 0.3,
  /** It also is if many machines were missed and heard again in a period: this share, and at least so many. */
  manyShare: 0.05,
  manyLeast: 5,
  /** If many are suspected together under overload, they have so long for each step of the pace until they are dead. */
  massSuspicionMs: 60_000,
  /** A machine that was dead for longer was really away. */
  falseAlarmMostMs: 60_000,
  /** Time without overload for each step back. Longer than the slowest heartbeat with its timeout. */
  calmMs: 15_000,
} as const
