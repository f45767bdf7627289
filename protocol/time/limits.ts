// Named limits of the cluster's time. None of them bears on safety: leases and elections go by boot-time clocks.

/**
 * Clocks that differ by no more show the same time. One that differs more from the cluster's time is named by
 * `shoal status`.
 */
export const togetherMs = 60_000

/** A clock that shows a time before 2025 was never set, as on a machine without a battery. It counts for nothing. */
export const earliestMs = 1_735_689_600_000

/**
 * What speaks against the cluster's time without being enough to move it at once moves it after so long. NTP has set
 * clocks by then.
 */
export const patienceMs = 5 * 60_000

/** A step of more than this is far: tokens and certificates of users begin so long before they are signed. */
export const farMs = 86_400_000

/**
 * A step back of more than this looks like clocks that fell back to the date of their software, and waits for
 * `patienceMs`.
 */
export const backMostMs = 365 * 86_400_000

/** A leader that does not know the time waits so long for the clocks that it has not heard. */
export const gatherMs = 3_000

/** How often a machine asks the leader: usually, while its own clock is wrong, and while it has not heard the time. */
export const askMs = 60_000
export const askWrongMs = 5_000
export const askUnknownMs = 500

/** The leader forgets a clock of which it has not heard for so long. */
export const readingLifeMs = 2.5 * askMs

/** An answer that took longer tells the time too vaguely for a machine that has heard it before. */
export const slowAnswerMs = 2_000

/** A machine whose clock moves by more than this against its boot-time clock tells the leader at once. */
export const jumpMs = 5_000

/** The agreed time is not set back again sooner. */
export const setBackAgainMs = 5_000

/** An answer names at most so many wrong clocks. */
export const wrongClocksMost = 32
