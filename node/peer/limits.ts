// Named limits of the peer's driver: queues, waits, sizes and rates on the way between the protocol and the world.
// What happens when one is hit stands beside it. Times that the protocol itself keeps are in protocol/.
import { tickMs } from '../../protocol/engine/limits.ts'

/** So long after the last tick this thread has stood still: the engine hears the time before anything that waited. */
export const lateTickMs = 3 * tickMs

/** How often the main thread beats to the peer thread, and reports its works with it. It reads then how the engine stands. */
export const beatMs = 1_000

/**
 * Room for what the two threads tell each other without waking each other. What is longer travels as a message, which wakes. A status
 * names all members, in some 200 bytes each; memory that is never written is never taken.
 */
export const beatNoticeBytes = 16 * 1024
export const statusNoticeBytes = 256 * 1024

/**
 * Main thread silent for longer: the peer renews neither lease nor assignments (engine.health). This and the next count only time
 * in which it did not wait for a processor.
 */
export const beatUnhealthyMs = 2_000

/** Main thread silent for longer: the process ends and its supervisor starts it again. */
export const beatFatalMs = 10_000

/** Main thread silent for longer by the clock, for want of a processor: others may do this peer's works better. It never ends the process. */
export const beatStarvedMs = 20_000

/**
 * As long as the daemon loads what runs on top of the peer, the main thread may be silent for this long: loading is one turn of its
 * loop, half a second on a good machine and half a minute on a poor or busy one, which would never get any further.
 */
export const loadFatalMs = 5 * 60_000

/** The main thread is looked after this often: each look asks the kernel. */
export const pulseMs = 400

/**
 * A leader is thrifty if its peer thread waits for a processor for more than this share of its time. With three peers on two cores and one
 * client it waits for a fifth, and for a seventh once it is thrifty.
 */
export const thriftShare = 0.05

/** How often the engine's status is written down for the main thread at most. It hears at once of another leader or role. */
export const statusMs = 100
/** How often while all is well, and neither the lease nor the log has moved. */
export const quietStatusMs = 3_000

/** One look counts at most this much towards the silence, so that a paused process is not taken for a hung thread. */
export const beatStepMs = 1_000

/** Messages waiting for one peer. The oldest are dropped beyond either; Raft and SWIM repeat what matters. */
export const laneMaxFrames = 4_096
export const laneMaxBytes = 24 * 1024 * 1024

/** A frame on a direct stream: a message of at most 8 MiB and its head. Longer ones end the stream. */
export const frameMaxBytes = 8 * 1024 * 1024 + 1024

/** The first frame of a message stream, which says who speaks, and how long it may take. Beyond either the stream ends. */
export const helloMaxBytes = 64 * 1024
export const helloTimeoutMs = 10_000

/** Message streams on a connection; more are reset. A peer speaks on one, and strangers' hellos that never end take memory. */
export const maxMessageStreams = 4

/** Frames of a conversation that nobody has read yet; more end it, since question and answer take turns. */
export const conversationFrames = 4

/** Connections of peers that are not trusted (yet); the oldest is closed for a newer one, and members keep their room. */
export const maxStrangers = 128

/** Refusals for one reason are logged at most so often; the metric counts them all. */
export const refusalLogMs = 1_000

/** A lane that could not write for this long gives its connection up and dials again. */
export const laneStuckMs = 4_000

/** A peer thread that neither ran nor waited for a processor for so long was asleep, and drops its connections. Far above the time between two ticks. */
export const asleepMs = 3_000

/** Waits between dials of one peer: doubling, less the time that the last dial took, with up to a half of jitter on top. */
export const redialFirstMs = 100
export const redialMostMs = 3_000

/**
 * The same in a large cluster, if a holder breaks the handshake off. Shorter: its machines keep it overloaded with handshakes of which none
 * ends in time; longer: they return late.
 */
export const redialOverloadedFirstMs = 2_000
export const redialOverloadedMostMs = 30_000

/** A stream that lived this long and then broke is dialled anew after so little: a peer that lives answers before it is suspected. */
export const steadyStreamMs = 1_000
export const redialBrokenMs = 10

/** A dial, and one address of it, until a machine takes the connection. */
export const dialTimeoutMs = 5_000
export const addressDialTimeoutMs = 2_000

/** From then on, until both sides know each other. Shorter: peers that are short of processor time begin again and again; longer: strangers hold their places. */
export const handshakeMs = 10_000

/** The kernel tries a connection that was silent for so long. Below the time after which routers with NAT forget one. */
export const keepAliveMs = 60_000

/** A connection with a dead peer is ended once it is older than `handshakeMs`; so often it is looked at until then. */
export const deadLookMs = 1_000

/** A newcomer dials all that it knows, so they wait this long before they dial it with nothing to say: each pair needs one connection. */
export const newcomerMs = 30_000

/** Up to this many members, and as many guests, each peer keeps a connection to all; beyond, it dials when it has something to say. */
export const fullMeshPeers = 64

/** A follower or guest of a large cluster closes a connection that it does not keep, if nothing new was asked on it for so long. Longer than any question. */
export const unusedConnectionMs = 15_000

/** Connections, streams of one protocol on a connection, and inbound connections a second from one address (P: libp2p). */
export const maxConnections = 8_192
export const maxStreamsPerProtocol = 256
export const inboundPerSecond = 64
export const maxPendingInbound = 64
/**
 * Connections that wait in the kernel until this peer takes them; further ones do not come about, and are dialled again. A busy peer takes
 * about ten a second. With a longer queue it would reach only connections whose `handshakeMs` is over, and never finish a handshake.
 */
export const acceptBacklog = 32
/** Connections that carry WireGuard's datagrams, at most; a further one is ended. So is one on which WireGuard has said nothing for this long. */
export const carriedMost = 1_024
export const carriedSilenceMs = 60_000

/** Bytes of a gossiped batch that travel in the message itself; bigger ones are announced and fetched. */
export const gossipInlineBytes = 64 * 1024

/** Bytes of one message of gossipsub: a batch in it, and what it says besides. Longer ones leave in parts, since older versions refuse them. */
export const gossipRpcBytes = gossipInlineBytes + 4_096

/** How often gossipsub looks after its mesh and tells others what it has had. Shorter: more idle wake-ups; longer: a gap in the mesh lasts. */
export const gossipBeatMs = 3_000
/** What was gossiped in so many of these times is kept for those who missed it. */
export const gossipBeatsKept = 2
/** How often it goes through the points of its peers, of which none lose any here. */
export const gossipRestMs = 60_000

/** Gossip that has lost its stream to a peer opens it anew after this long. */
export const gossipAgainMs = 500

/** Gossiped batches that are kept for others to fetch; the oldest are forgotten beyond either. Larger than the time to the second publication. */
export const gossipKeptBytes = 32 * 1024 * 1024
export const gossipKeptMs = 5_000

/** A small request over a stream of its own: open, ask, answer. */
export const requestTimeoutMs = 5_000

/**
 * Entries and bytes of one batch of committed entries between the threads; more travel as several. Larger: memory that is
 * used once for each, and a main thread that does nothing else meanwhile.
 */
export const committedBatchEntries = 1_000
export const committedBatchBytes = 1024 * 1024

/**
 * Committed entries that were handed to the main thread and are not known to be applied; more wait in the log's own memory.
 * Larger: memory after a start from a long log; smaller: the main thread waits for the next ones, since it tells every
 * `appliedReportMs` what it has applied.
 */
export const committedAheadBytes = 32 * 1024 * 1024

/** Peers that a state is sent to at once; further askers are told to ask somebody else. */
export const snapshotServed = 2

/** A snapshot that nobody asked a chunk of for this long is closed. */
export const snapshotIdleMs = 60_000

/** Pause before a failed snapshot fetch is tried with the next peer. */
export const snapshotRetryMs = 500

/** How often a fetch asks each sender that gives nothing, before it is given up; whoever wants the state asks again. */
export const snapshotRounds = 3

/** Join requests: at once, a second on average, bytes of one frame, and the life of one conversation. */
export const joinAtOnce = 4
export const joinPerSecond = 10
export const joinFrameBytes = 64 * 1024
export const joinTimeoutMs = 20_000

/** Up to so many members a newcomer is told of all: their records fit into one frame beside its certificates. */
export const welcomeMembersMost = 64
/** Beyond that, of the holders and of so many followers that can relay. */
export const welcomeRelaysMost = 8

/** Whoever connects to join says so at once; silence for longer gives its place to others. */
export const joinKnockTimeoutMs = 5_000

/** A joiner that finds no place is told to come back after the time that the last one took, within these. */
export const joinAgainMs = 1_000
export const joinAgainMostMs = 10_000

/** A joiner waits this long for its turn, and for a majority. Many machines at once on a busy one take minutes. */
export const joinPatienceMs = 5 * 60_000

/** Joiners that are being told so at a time; further ones are closed without a word. */
export const joinTurnedAway = 64

/** Below `timeLevel`, clocks of joiner and member may differ by this much; more is refused, naming the machine to look at. */
export const joinClockSkewMs = 5 * 60_000

/** The peer thread is told the cluster's time again when that has moved by so much. */
export const timeToldMs = 250

/** A setting back of the agreed time is given up after so long, and tried again. */
export const setBackTimeoutMs = 5_000

/** How often the leader looks at the dates of the authority's certificate. */
export const authorityLookMs = 20_000

/** Writes that wait for their result here; more are refused as overloaded. */
export const pendingProposals = 10_000

/** A write or read waits this long for a majority to come back before it is refused. */
export const majorityWaitMs = 5_000

/** Proposal numbers are reserved on disk in blocks of this many, so that none is used twice. */
export const counterBlock = 1_000_000

/** The applied index is told to the engine this long after it moved: it cuts the log by it and answers status, neither of which is urgent. */
export const appliedReportMs = 50

/** How often the durable index is told to the engine, so that its log can be cut. */
export const durableReportMs = 2_000

/** A peer that is asked to sign takes so long at most to make sure that it knows the newest state. */
export const signWaitMs = 4_000

/** States are compared with those of so many other peers, so often. */
export const comparedPeers = 4
export const compareMs = 30_000

/** How long the announcement or the raise of a feature level waits for agreement; the next beat tries again. */
export const levelTimeoutMs = 5_000

/**
 * A daemon that knows a higher level than the one of this machine before it says so after this long: until then its machine may go back to
 * the old build, which would not run with the new level. `shoal install` judges after half of it.
 */
export const levelSettleMs = 10_000

/** How long a resealing of the cluster's keys waits for agreement; it is planned anew with the next beat. */
export const resealTimeoutMs = 5_000

/** How often certificates are looked at for renewal; a peer that was switched off for long renews so soon after its start. */
export const renewCheckMs = 60_000
/** With each certificate of a person so many notes of expired ones are deleted; more than a transaction takes would keep the new one from being noted. */
export const expiredAtOnce = 100
/** Notes of certificates of people. One that is forgotten before its time ends with the next rotation of the keys. */
export const issuedMost = 10_000

/** After a renewal that failed it is tried again so soon while there is a majority: whoever signs may have been starting. */
export const renewRetryMs = 1_000
/**
 * Full peers' certificates name the guests, of each so many addresses, and so many addresses in all: whoever begins a connection is sent
 * them. `kubectl` does not trust the API at further ones.
 */
export const guestAddressesMost = 4
export const guestsAddressesMost = 2_560
/** Guests that join or move within this time are named together: for each new certificate all servers of a peer begin anew to encrypt. */
export const guestNamesMs = 10_000
/** In a cluster of hundreds it is so long for each member: a certificate costs the more, the more it names. */
export const guestNamesEachMs = 60

/** A write refused by a full disk is tried again after this long; the engine leads no more meanwhile. */
export const diskFullRetryMs = 1_000

/** How long and how often a peer tries to have changed addresses agreed. */
export const moveTimeoutMs = 10_000

/** How long a change of hands of a work may take; the engine asks again while the table is not as it wants it. */
export const assignTimeoutMs = 2_000

/** How long a peer that is removed may vote until another one does so in its place. */
export const voteMovesMs = 15_000

/** How long the first transaction of a new cluster may take. */
export const foundTimeoutMs = 20_000

/** A mirror without a leader asks the voters who leads, this often. */
export const mirrorProbeMs = 1_000

/** A second connection with the same peer is closed after this long: by then both sides know of both. */
export const mergeDelayMs = 3_000

/** Whoever is asked which run of a daemon it is answers within this, or counts as gone. A peer that is only late is asked for less. */
export const runTimeoutMs = 5_000

/** A machine that lost all connections is back within this; a copy that came in between goes. Later the one that is there stays. */
export const copyReturnMs = 10_000

/**
 * A machine that was refused as a copy is let in when the peer has been gone for this long: not while that one only restarts or is
 * given another version.
 */
export const copyTakesOverMs = 2 * 60_000

/**
 * A daemon without a quorum that only a minority has refused as a copy goes on for so long, so that the others refuse
 * it too. A peer that has not would let it in while the first machine restarts.
 */
export const copyRefusedByAllMs = 10_000

/** `shoal status` says for so long after its last attempt that a machine showed a peer's key. */
export const copyShownMs = 10 * 60_000

/** A question between peers, and its answer. A longer one ends the stream. The longest answer is a record that names all members. */
export const questionFrameBytes = 64 * 1024
export const answerFrameBytes = 1024 * 1024

/** Bytes of the table in one answer to a guest; what does not fit is asked for next. A part of the table that is longer travels alone. */
export const tableAnswerBytes = 48 * 1024

/** Guests are not told of longer records, whose members they do not know then. Larger than one with all addresses that a machine may have. */
export const tableRowBytes = 4 * 1024

/** Writes with which a guest's copy of the table changes at once; more are several entries, which are applied together. */
export const tableWritesMost = 1_000

/** How often a guest asks for the table while all is well, and while it has no leader, or is not in the table yet. */
export const tableAskMs = 5_000
export const tableAskAgainMs = 500

/** The leader tells guests of a change of the table after this long, and of all that came meanwhile with it. */
export const tableNewsMs = 200

/** In a large cluster a holder tells of changes at most this often, and its machines ask unbidden this seldom. */
export const attachedNewsMs = 3_000
export const tableAskAttachedMs = 60_000

/** A machine that moves from holder to holder asks because of that at most this often: it moves because they are busy. */
export const tableAskMovedMs = 15_000

/** A machine that no full peer answers asks so many followers for the table, and others the next time. */
export const followersAsked = 3

/** Whoever may have another role in the cluster asks again after this long, while nobody knows for sure. */
export const roleAskMs = 1_000

/** A full peer that does not answer a guest for so long is not the only one that is asked. */
export const fullPeerPatienceMs = 1_000

/** The same in a large cluster: a holder that is slow has hundreds to answer, and so would the next. */
export const holderPatienceMs = 3_000

/** How long a full peer tries to have agreed what a guest writes; less than a question may take. */
export const guestWriteMs = 4_000

/** A guest's write that nobody could have agreed is handed over again after this long. */
export const writeAgainMs = 500

/** Questions to one peer that wait for an answer are given up after this long; dialling takes most of it. */
export const questionTimeoutMs = 12_000

/** Bytes of an answer on a message stream, which only ever says why nobody listens; a longer one is not read. */
export const answerMaxBytes = 1024

/** Metrics of the peer thread wait this long, or until so many values were recorded, and travel to the main thread together. */
export const metricsBatchMs = 1_000
export const metricsBatchMost = 1_000

/** The leader's word about a lease, and the majority's about the leader, may each take this long; after that it counts as not over. */
export const takeoverTimeoutMs = 2_000

/** Length of the doctor's long question: several packets on any network. */
export const longQuestionBytes = 32 * 1024

/**
 * Packets on their way from one of the peer's threads to the other; what is said beyond waits and leaves as one. Larger: a
 * thread that is behind spends longer turns on them; smaller: it waits for more between two turns.
 */
export const linkPackets = 8

/** A thread that took so many packets says so, when it has nothing else to say. */
export const linkTellPackets = 4

/**
 * Bytes handed over in one packet; the message that reaches it is the last. After a start the whole log may be on its way at
 * once, and whoever applied all of it in one turn would count as hung.
 */
export const linkPacketBytes = 2 * 1024 * 1024

/** A peer that hears of no leader calls out where it is this often. */
export const callMs = 2_000

/** A peer that has a leader looks for new networks, on which others may call, once in so many times that long. */
export const callsToLook = 15

/** Where calls are heard: a multicast group of one's own networks (RFC 2365), and the number of the port for peers, by UDP. */
export const callGroup = '239.255.74.47'
export const callPort = 7447

/** Bytes of a call, which is one packet; a peer with more addresses than fit does not call. */
export const callBytes = 1_400

/** Calls whose signature is looked at between two of our own; further ones are not heard, and come again. */
export const callsHeard = 200

/** Certificates that servers show for clients of earlier authorities; older ones have had several rotations to learn the new one. */
export const chainMost = 3

/**
 * Keys that a rotation replaced hold for so long beside the new ones: peers have their certificates renewed, Pods get new tokens, and
 * programs read those at their own pace, which is a minute for Kubernetes' libraries.
 */
export const rotationOverlapMs = 5 * 60_000

/** A peer renews its certificates this long after it heard of a new authority, so that all others have heard of it; each at a time of its own. */
export const renewAfterMs = 3_000
export const renewWithinMs = 10_000

/**
 * The highest feature level that this build knows; protocol/base/levels.ts lists them. It must stay in this file, as a
 * plain number: released daemons read it from the source text of a build that is offered to them (platform/build.ts).
 */
export const highestLevel = 13
