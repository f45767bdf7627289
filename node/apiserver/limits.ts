// The limits of the API server: what each bounds, and what happens when it is hit. Numbers that clients can notice are
// those of the reference server, so that tools written for it meet no surprise.

/** Largest request body; a bigger one is answered 413. */
export const maxBodyBytes = 3 * 1024 * 1024
/** Largest object with its defaults and the owners of its fields; a bigger one is answered 413. A transaction has room for it and what belongs to it. */
export const maxObjectBytes = 4 * 1024 * 1024 - 128 * 1024
/** Values in an object, with those that lie in others; one with more is answered 413. Each takes the thread some microseconds. */
export const maxObjectParts = 200_000
/**
 * Requests that only read, and those that change something, handled at once for one user; one more is answered 429. All users together have
 * half as much again, of which some is always left for others (flow/shares.ts). So it is with the next four limits.
 */
export const maxReadsInFlight = 400
export const maxWritesInFlight = 200
/** Watches and streams that are open. */
export const maxWatches = 6_000
/** Those of a machine that count against nobody else: it follows a dozen kinds, and the Pods that its network policies mean. */
export const watchesOfEachNode = 100
/** Reads, and writes, of one machine that wait for room when many start at once; one more is answered 429, and so is one after `flowWaitMs`. */
export const waitingOfEachNode = 32
/** Keys of labels by which watches share an index. With one more, new watches begin new indexes. */
export const watchedLabelsKept = 256
/** Connections that the kernel holds until they are accepted: all machines of a cluster may come at once. Others try again a second later. */
export const acceptBacklog = 4_096
/** The request line and headers over HTTP/1.1, which hold the command of an exec. More is refused with 431. */
export const maxHeaderBytes = 1024 * 1024
/** Connections without a client certificate that may send so much at once. Others may send 16 KiB. */
export const maxLongHeaderConnections = 64
/** Connections. */
export const maxConnections = 6_000
/** Bytes of bodies that have arrived and whose requests are not answered yet. */
export const maxBodyBytesWaiting = 64 * 1024 * 1024
/** Bytes of long answers that clients have not taken in yet. A longer answer than that counts as one of this length. */
export const maxAnswerBytesWaiting = 256 * 1024 * 1024
/** Connections of one address over which nobody has said yet who he is; one more is closed. */
export const maxStrangers = 1_000
/** Such a connection is closed after this long. */
export const strangerLifeMs = 120_000
/** The same before TLS is done. */
export const handshakeMostMs = 10_000
/**
 * A connection of HTTP/1.1 without a request is closed after this long, as in Kubernetes. A request that is on its way at that moment fails,
 * so it is well above the pauses of clients that poll.
 */
export const idleConnectionMs = 90_000

/** If a connection is silent for this long, the kernel asks whether the client's machine still has it, and ends it otherwise. */
export const keepAliveMs = 180_000
/** Requests that come in crowds let so many new connections go first. More: a flood of connections holds them up for longer. */
export const acceptedFirstMost = 16
/** If processors are short, requests that come in crowds wait at most so long for more. Twice as long saved no more than the noise hides. */
export const cohortWaitMs = 2
/** If processors are short, a watch rests so many times as long as the round took in which it wrote. More: clients hear later; less: more packets. */
export const watchRestFactor = 3
/** But no shorter and no longer than this. */
export const watchGatherLeastMs = 5
export const watchGatherMs = 40
/** Lines of events that are kept in one turn for other watchers; further ones are made for each. */
export const sharedLinesBytes = 8 * 1024 * 1024
/** Processors are short if the main thread waited for one for more than this share of its time. */
export const shortageShare = 0.2
/** The same for the daemon's own watches. Their wait delays no answer, so it pays sooner. */
export const informerShortageShare = 0.03
/** So many batches of changes without a pause are a stream. Fewer: the steps from a new Deployment to its Pods would wait as well. */
export const streamBatches = 20
/** So many objects stay decoded after they were replaced, for watches that are behind the first. One that is further behind decodes them again. */
export const replacedObjectsKept = 1_024
/** A request that is not a watch or a stream ends after this long with 504. */
export const requestTimeoutMs = 60_000

/** A client may send the rest of a body for this long after its answer. Closing at once could lose that answer. */
export const answeredBodyMs = 30_000
/** How long a read waits for this peer to reach the version that the client has seen; then 504. */
export const versionWaitMs = 3_000
/** How long a linearizable read waits for a majority; then it answers from the local copy and says so. */
export const barrierTimeoutMs = 3_000
/** How long a write waits to be committed; then 504, and it may still be applied. */
export const commitTimeoutMs = 34_000
/** Writes that found the object changed start over this often; then 409. */
export const maxWriteAttempts = 8
/** From so many objects of a kind in a namespace on, quotas follow their changes. Fewer are counted anew for each write, which is quicker. */
export const quotaFollowsFrom = 100
/** The note of a namespace's quotas is renewed after so many revisions, so it has no more tickets than that. Fewer: writes count again more often. */
export const quotaNoteRevisions = 256
/** A write under quotas that was overtaken so often waits for its turn among those of its peer. */
export const quotaTriesAtOnce = 2
/** A name made from generateName that exists already is made anew this often; then 409. */
export const maxNameAttempts = 8
/** Shortest life of a watch without timeoutSeconds; its real life is up to twice that, so that clients don't return at once. */
export const watchLifeMs = 30 * 60_000
/** A client's watch with bookmarks hears of progress at least this often. */
export const bookmarkIntervalMs = 60_000
/** A watch with a timeout gets its last bookmark this long before its end. */
export const lastBookmarkMs = 2_000
/** Values, sequences and mappings in a YAML body after aliases are followed; more is refused with 400. */
export const maxYamlNodes = 200_000
/** Characters of their texts, counted in the same way; more is refused with 400. */
export const maxYamlText = maxBodyBytes
/** Nesting of a protobuf body; deeper is refused with 400. */
export const maxProtobufDepth = 64
/** Answers larger than this are compressed for clients that accept it. */
export const compressFromBytes = 128 * 1024
/** They leave in pieces of this size, each of which takes the thread about a millisecond. */
export const answerPieceBytes = 256 * 1024
/** Longest field manager name; more is answered 422. */
export const maxFieldManagerBytes = 128
/** Longest wait of a request for a place in its priority level; then it is answered 429. */
export const flowWaitMs = 15_000
/** Retry-After grows by a second for so many requests that wait or were just refused, up to the most. */
export const retriesPerSecond = 50
export const retryAfterMaxSeconds = 30
/** Shares that the reference's own priority levels have together: one of a user's gets what it would get beside them. */
export const referenceShares = 245
/** Bytes of a watch or a stream that may wait for a slow client; more closes the connection. */
export const maxStreamBacklogBytes = 8 * 1024 * 1024
/** What a server of another group says it has is asked again after this long. */
export const discoveryFreshMs = 10_000
/** Longest wait for that answer; the group is shown without its kinds then. */
export const discoveryWaitMs = 3_000
/** Largest object that this server reads from another one that answers a group of the API. */
export const mostAnswerBytes = 32 * 1024 * 1024
/** Longest wait for a webhook that converts custom resources; then the request fails with 500. */
export const conversionWaitMs = 30_000
/** Objects that such a webhook gets in one request. */
export const mostConvertedAtOnce = 500
/** Largest answer of an admission webhook; a larger one counts as none. */
export const mostReviewBytes = 8 * 1024 * 1024
/** Transactions of the deletion of a collection that are under way at once. */
export const deleteCollectionWorkers = 8
/** Objects that one of them deletes. */
export const deletedTogether = 100
/** How long the connection to a kubelet may take; then 502 or 500. */
export const kubeletConnectTimeoutMs = 5_000
/** If a connection to another server is silent for this long, the kernel probes it, and ends it unless it responds. */
export const upstreamKeepAliveMs = 30_000
/** Answers of kubelets about use are shared by everybody who asks within this time. */
export const usageFreshMs = 2_000
/** Longest wait for one kubelet's answer about use; its node and its Pods are left out then. */
export const usageWaitMs = 3_000
/** Largest answer of a kubelet about use; a larger one counts as none. */
export const mostUsageBytes = 4 * 1024 * 1024
/** Pods whose eviction the disruption controller has not confirmed yet; one more eviction of the budget is refused with 403. */
export const disruptedPodsMost = 2000
/** Life of a session that was begun by a client certificate, when nothing else is asked. */
export const defaultSessionSeconds = 3_600
/** A session of the dashboard ends after this long, whatever its token's life. */
export const maxSessionSeconds = 12 * 3600
/** A code that signs in to the dashboard is void after this long. */
export const codeLifeSeconds = 60

/** Largest body of a sign-in to the dashboard; a bigger one is answered 413. */
export const maxSessionBodyBytes = 16 * 1024
