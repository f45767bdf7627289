// Limits of upgrades: how often a peer looks at one, and how long it waits.

/** How often a peer looks whether an upgrade wants something of it. */
export const upgradeLookMs = 1_000
/** Where nobody has wished for one, it is enough to look so many times more seldom. */
export const looksWithoutWish = 10
/** How long a step of an upgrade waits for agreement; the next look tries again. */
export const upgradeCommitMs = 5_000

/**
 * A machine that is not back this long after it was told to reboot is complained about; one that cannot be drained in
 * this time loses its turn.
 */
export const rebootMostMs = 15 * 60_000
/** Between a machine's return and the next turn: its Pods start, and it catches up. */
export const rebootSettleMs = 60_000
/**
 * The leader waits this long before its own turn: the others look seldom, and may not yet have said that they ask too.
 */
export const rebootLeaderWaitMs = 3 * looksWithoutWish * upgradeLookMs
/**
 * No machine has another turn sooner, whatever its system asks: less than a day, so that a daily window is not missed.
 */
export const rebootPauseMs = 20 * 3_600_000

/** In a large cluster this share of the machines may have a turn at once, and no more than `atOnceMost`. */
export const atOnceShare = 0.1
export const atOnceMost = 50
/**
 * There some machine is always broken or switched off: so many may fail, as a share of those that did well. More stop
 * the others.
 */
export const toleratedShare = 0.05
/** The Pods of so many machines that wait to reboot are read in one look; the others are looked at next time. */
export const judgedMost = 100
