// Limits of the audit log of one peer: on its disk, in its memory, and of one event.

/**
 * Room on each peer's disk unless the setting says otherwise, and what it may say. The oldest events make room for new
 * ones.
 */
export const usualMegabytes = 100
export const leastMegabytes = 4
export const mostMegabytes = 10_000

/** A file of the log grows to this size. It is also what is read for one request. */
export const segmentMostBytes = 1_000_000

/** A longer event loses its objects, and says so by an annotation. */
export const eventMostBytes = 256 * 1024

/** If that is not enough, each text in it is cut to this length, and each list to this many items. */
export const cutTextChars = 1_024
export const cutListItems = 64

/** Events that wait for the disk. Beyond that they are dropped and counted: requests do not wait for the log. */
export const waitingMostBytes = 8 * 1024 * 1024

/** Another peer that takes longer for a page of its log counts as not answering. */
export const peerTimeoutMs = 10_000
