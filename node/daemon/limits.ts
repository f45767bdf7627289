// Limits of the composition: waits and sizes that belong to no zone.

/** Largest JSON body on the control socket; larger ones are refused. */
export const controlBodyBytes = 1024 * 1024
/** How long a starting member waits to have caught up before it serves what it has. */
export const catchUpTimeoutMs = 15_000
/** How long one peer may be silent while it loads an image that another sends it: slow disks take long. */
export const imageSendTimeoutMs = 3_600_000
/** How long a peer may be silent while the content of a volume goes there or comes from there. */
export const volumeSendTimeoutMs = 600_000
/** The other machine is asked after so much silence whether it is there. */
export const keepAliveMs = 10_000
/** How long a guest waits for a full peer to take a client's connection before it tries the next. */
export const passageConnectMs = 1_500
/**
 * Connections of clients of the API that a guest leads on at a time; one more is closed. They all come from its address at full peers, which take
 * about as many before they know who is there (`maxStrangers`).
 */
export const passagesMost = 800
/** Those of one client's address. */
export const passagesOfOneMost = 400
/** A peer that lacks an image asks at most this many others before it turns to the registry. */
export const imageAskedPeers = 5
/** How long it waits for each of them to say whether it has the image. */
export const imageAskTimeoutMs = 3_000
/** How long a peer may be silent when it is asked which images it holds, or for a part of one; then it counts as having none. */
export const imagePartTimeoutMs = 20_000
/** So many peers are asked at a time which images they hold. */
export const holdingsAskedAtOnce = 16
/** How often a machine looks whether its images have their second copy, and whether anything names them. */
export const imageLookMs = 300_000
/** It also looks this long after a full peer came or went: a daemon that restarts is back by then. While a copy is missing, the wait doubles up to imageLookMs. */
export const imageLookAfterChangeMs = 5_000
/** So many objects are searched for names of images before other work has a turn. */
export const namingObjectsAtOnce = 500
/** An offer of an image is answered after this long at the latest, with the step that it has reached. */
export const offerAnswerMs = 2_000
/** Offered images that one peer stores at a time; one more is refused with 429. */
export const offersAtOnce = 8
/** Layers that one namespace may have on their way to one peer; an offer with more is refused with 429. */
export const awaitedLayers = 1_024
/** What has arrived of a layer is removed when nothing was heard of its upload for this long. */
export const uploadIdleMs = 3_600_000
/** A leaving peer waits this long for its Pods to be moved. */
export const drainTimeoutMs = 60_000
/** It waits this long for what still runs then, as Pods of DaemonSets that came back. */
export const dismissTimeoutMs = 40_000
/** How long `shoal status` on a guest waits for a full peer to tell more. */
export const statusAnswerMs = 1_000

/** A follower passes a command on to the next holder if one has not taken the connection in this time, and tries so many. */
export const holderConnectMs = 3_000
export const holdersTriedMost = 8
/** How long `shoal status` and `shoal doctor` on a follower wait for a holder, before they show what the machine knows itself. */
export const holderAnswerMs = 5_000
/** A leaving guest hears this late that it was removed, or that nobody can do it. */
export const forgottenWithinMs = 15_000
/** How often a leaving peer looks whether its Pods are gone. */
export const drainPollMs = 200
/** The answer to `shoal leave` is sent before the daemon ends. */
export const farewellMs = 200
/** How long an invitation of guests waits in a cluster that was made a moment ago, until it has agreed that it knows them. */
export const newClusterLevelMs = 5_000
/** How often it looks. */
export const levelLookMs = 50
/** How long a newcomer at a meeting place waits before it tries again to join. */
export const joinRetryMs = 1_000
/** An invitation at a meeting place is valid this long, so that a cluster may be switched off for weeks and still grow. */
export const publishedLifeMs = 30 * 24 * 3_600_000
/** As many peers may join by it. */
export const publishedUses = 1_000
/** A member replaces it when it is this old. */
export const refreshAfterMs = 7 * 24 * 3_600_000
/** How often a member looks at it. */
export const refreshCheckMs = 3_600_000
/** How long a daemon without any state waits for one before it ends, to be started again. */
export const firstStateTimeoutMs = 3_600_000
/** Life of a token for the dashboard when nothing else is asked. */
export const dashboardTokenSeconds = 3_600
/** The dashboard's curves of autoscalers go back this far. */
export const autoscalerSpanMs = 3_600_000
/** Points that are kept of one autoscaler; the oldest go first. One measure in 5 s makes an hour. */
export const autoscalerPointsMost = 720
/** Autoscalers whose past is kept; of more than these the dashboard draws only what it sees itself. */
export const autoscalersMost = 200
/** Peers are asked again how they see each other only when the last answers are this old. */
export const peerViewsAgeMs = 2_000

/** `shoal status` says for so long that a peer lost its log and joined anew: long enough for who looks in the morning. */
export const anewShownMs = 24 * 3_600_000
/** How often the daemon looks whether its machine still has the address that it began with. */
export const addressCheckMs = 5_000
/** A member that the tunnel has not reached for this long is dialled outside it as well. */
export const detourAfterMs = 8_000
/** How often the DNS name of --address is resolved, and how often the machine is asked whether it is one that sleeps. */
export const nameCheckMs = 60_000
export const describeEveryMs = 60_000
/** A daemon follows a change of its place in the tunnel after this long: a state that catches up passes through older places. */
export const placeSettleMs = 300
/** A machine takes the zone of its site once that has stayed the same for this long. */
export const siteSettleMs = 3_000
/** How long the other members have to say how their paths stand: for `shoal status`, for `shoal doctor`, and in a move. */
export const statusPathsMs = 1_500
export const doctorAnswerMs = 5_000
export const moveAnswerMs = 10_000
/** Of a machine's networks so many are looked at when the tunnel's range is chosen. */
export const offeredNetworksMost = 256

/** A daemon that starts waits so long to hear the cluster's time. Then it goes by its machine's clock until it has. */
export const timeKnownMs = 5_000
