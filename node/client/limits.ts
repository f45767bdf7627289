// The limits of the client: what is bounded, and what happens at the bound.

/** Objects asked for in one page of an informer's list; more pages follow until the list is whole. */
export const listPageObjects = 5_000

/** Wait before an informer asks again after a failed list or watch; doubles with each failure. */
export const relistBackoffBaseMs = 100

/** Longest wait of an informer between attempts; short, because a healed cluster should be seen soon. */
export const relistBackoffMostMs = 5_000

/** A watch that stayed open this long has worked, even if it had nothing to tell: the back-off starts anew. */
export const steadyWatchMs = 5_000

/** Events that the recorder holds for sending; at the bound the newest is dropped and counted. */
export const eventQueueCapacity = 1_000

/** Series of equal events that the recorder remembers; at the bound the oldest is forgotten and starts a new Event. */
export const eventSeriesRemembered = 4_096

/** How long equal events are folded into one Event with a count. */
export const eventSeriesLifeMs = 10 * 60_000

/** Events of one object that may be sent in a burst; after it, one each `eventRefillMs`. More are dropped and counted. */
export const eventBurst = 25
export const eventRefillMs = 30_000

/** In a burst, events gather so long at most: writes that are agreed together cost far less each. Longer: people see them later. */
export const eventGatherMs = 1_000

/** How often the recorder looks meanwhile whether the burst is over, or a warning has come. */
export const eventGatherLookMs = 100

/** Events that are sent together. So many gather no longer. */
export const eventBatchMost = 64

/** Longest line of a watch stream over HTTP; a longer one ends the watch with an error. */
export const watchLineMostBytes = 8 * 1024 * 1024

/** Time for a connection over HTTP with its handshake: if there are other addresses to try, and if there are none, as in kubectl. */
export const httpConnectMs = 3_000
export const httpOnlyConnectMs = 10_000

/** A connection without a request is used again within this time only. One with a machine that has vanished since would swallow the request. */
export const httpKeptMs = 3_000

/** Time for the headers of an answer over HTTP; then the request fails. */
export const httpHeadersTimeoutMs = 65_000

/** Time for a connection to a full peer, and for a sign of life before a request goes out on one; then the next peer is asked. */
export const serverAnswersWithinMs = 1_500

/**
 * The same for a holder to which the machine is attached, and which is therefore known to live. Shorter: one that is busy for a moment, as
 * when it takes over the controllers, sends all its machines to the others with their handshakes and watches, and those fall behind in turn.
 */
export const holderAnswersWithinMs = 12_000

/** A connection that was heard this recently is used without asking for a sign of life. */
export const serverHeardLatelyMs = 1_000

/** How often connections to full peers are asked for a sign of life. */
export const serverBeatMs = 3_000

/**
 * A connection that misses so many in a row ends with all that is open on it. `attached`: in a large cluster, where hundreds would dial a
 * busy server anew at once. `queued`: there, while it waits in the queue of a server. To give it up would leave that server a handshake
 * to make for nobody, and add another one.
 */
export const missedBeatsMost = { usual: 2, attached: 5, queued: 20 } as const

/** Time for a read from one full peer to begin; then the next is asked. Longer than a read waits there for a majority. */
export const serverReadMs = 10_000

/** If no full peer has a majority, the first good copy will do for this long; then all are asked again. */
export const majorityLookMs = 5_000

/** After a full peer has confirmed with a majority that it is up to date, reads of the own copy use its copy for this long. */
export const copyTrustedMs = 10_000

/** Objects in one page from a full peer: a small machine holds the text of one page beside the objects. */
export const remotePageObjects = 500

/** Lists of which only the first pages are in; at the bound the oldest is given up, and not kept on disk. */
export const unfinishedListsMost = 16

/** Most bytes of kept answers on disk; at the bound those go that nobody has asked for the longest. */
export const keptMostBytes = 64 * 1024 * 1024

/** A change is written this much later at least, and later the larger the file: a stick or card of a small machine wears out. */
export const keptWriteDelayMs = 2_000
export const keptWriteBytesPerMs = 10

/** After a write that failed, on a full disk say. */
export const keptRetryMs = 60_000

/** Answers that nobody asked for this long, while servers could be asked, are deleted. Running Pods ask every 30 s for what they use. */
export const keptUnaskedMinutes = 5

/** The same for single objects of no namespace: they have no secrets, and a RuntimeClass is only read when a Pod starts. */
export const keptUnaskedClusterWideMinutes = 24 * 60

/** After a start without a quorum, the other kubelets get this long to report before their endpoints count equally. */
export const ownPreferredAfterQuorumMs = 20_000
