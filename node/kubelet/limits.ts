// Every bound of the kubelet in one place, each with what happens when it is met.

/** Longest wait for one call to the runtime but image pulls and stops; the call fails and the Pod's worker tries again. */
export const criCallTimeoutMs = 120_000
/** A pull may take as long as it likes, but if nothing has arrived for so long it fails as ErrImagePull, and is tried again after the back-off. */
export const pullSilentMs = 1_800_000
/** How often it is looked what has arrived. */
export const pullLookMs = 60_000
/** Largest answer of the runtime or a plugin; larger ones fail the call. Lists of a thousand containers stay below 2 MiB. */
export const rpcMessageBytes = 32 * 1024 * 1024

/** How often it is looked for plugins that the kernel has not told of. */
export const pluginLookMs = 30_000
/** A plugin has this long to say what it is, and to hear whether it is served; then it is asked again. */
export const pluginRegistrationMs = 5_000
/** First wait before a plugin that could not be registered is asked again; it doubles up to pluginBackOffMostMs. */
export const pluginBackOffFirstMs = 500
export const pluginBackOffMostMs = 60_000
/** Plugins that are registered at the same time; one that hangs must not hold up the others. */
export const pluginsAtOnce = 16
/** Plugins that wait for that; what is beyond is found with the next look. */
export const pluginsMost = 1_000

/** A device plugin has this long to make devices ready, which may mean to load a program into them; then the Pod is refused. */
export const deviceCallMs = 120_000
/** And this long for each question that it need only think about. */
export const devicePluginAnswerMs = 10_000
/** So long the devices of a plugin that is away count as this machine's, though nobody gets one, as in Kubernetes; then it has none. */
export const devicePluginAwayMs = 300_000
/** A Pod that waits for devices which are about to be free, or for their plugin, is looked at again after this time. */
export const devicesLookMs = 500

/** Longest wait for one call to a storage driver, as in Kubernetes; then it is asked again, and finds what it has done until then. */
export const csiCallMs = 120_000
/** If a volume takes longer to set up, its Pod says what it waits for, and goes on as soon as it is there. */
export const csiPatienceMs = 1_000
/** How often it is looked whether a volume is attached. */
export const csiAttachLookMs = 100
/** How often a volume that waits reads its CSIDriver. Each read is a request, and a hundred volumes may wait. */
export const csiDriverLookMs = 2_000
/** What the API is to know of storage drivers and could not be written is tried again after this time. */
export const csiNodeRetryMs = 1_000
/** The registration of a driver waits so long for the API to know of it; without a majority it goes on without. */
export const csiNodeWaitMs = 2_000

/** The room of a volume is measured this often at most, as in Kubernetes. */
export const volumeRoomMs = 60_000
/** Who asks for it waits so long for a new measure, and then takes the last one. */
export const volumeRoomPatienceMs = 1_000

/** How often the runtime is listed when nothing changes. One that sends events is only asked whether it answers, */
export const relistBaseMs = 1_000
/** and is listed this often, in case an event was lost. */
export const relistWatchedMs = 10_000
/** An event comes before lists show its change, and a subscription is not confirmed: listing goes on for this long. */
export const relistSettleMs = 3_000
/** How often where it has nothing and no Pod is wanted: only this kubelet would start one. */
export const relistEmptyMs = 30_000
/** How often while a Pod is starting or ending, */
export const relistBusyMs = 150
/** and then the next listing waits so many times as long as one took, up to relistBaseMs. */
export const relistRest = 30

/** First wait before a crashed container starts again; it doubles with each crash (Kubernetes' CrashLoopBackOff). */
export const restartBackOffFirstMs = 10_000
/** Longest wait before a crashed container starts again. */
export const restartBackOffMostMs = 300_000
/** A container that ran this long starts with the first wait again. */
export const restartBackOffResetMs = 600_000
/** Images that were loaded from an archive are known to the runtime at most so much later; then it is taken for having had them before. */
export const loadedUnseenMs = 1_000
/** The same of an uploaded image, which is always new to it; then its Pod tries again. */
export const importedUnseenMs = 10_000
/** How often it is looked for them. */
export const loadedLookMs = 20
/** Other peers that do not have an image are asked for it again after this long. */
export const askOthersAgainMs = 10_000
/** An archive that is sent here may take so much of what is free on the disk: what is in it needs as much again, and more. Larger ones are refused. */
export const receivedDiskShare = 1 / 3
/** Layers of uploaded images leave this much of the disk free, so that no Pod is evicted for them; what would take it is refused. */
export const spareDiskBytes = 1024 * 1024 * 1024
/** While the disk is nearly full, an uploaded image is removed when nothing has named it for this long. */
export const shortDiskUnusedMs = 600_000
/** Archives that people send here at a time, and those that other peers get from here; each lies on the disk as a whole. One more is refused with 429. */
export const archivesAtOnce = 4
/** Layers of uploaded images that other machines get from here at a time. One more is refused with 429, and asked of the next peer. */
export const layersAtOnce = 32
/** Longest description of what is in an archive of another peer; a longer one is refused. */
export const archiveIndexBytes = 1024 * 1024
/** If nothing of an image has arrived from its registry after this long, other peers are asked as well; the pull goes on. */
export const registrySilentMs = 5_000
/** How often it is looked what has arrived until then. */
export const registryLookMs = 500
/** First wait after a failed image pull; it doubles up to restartBackOffMostMs. */
export const imageBackOffFirstMs = 10_000
/** First wait after a failure of a Pod's sandbox, volumes or configuration; it doubles up to syncBackOffMostMs. */
export const syncBackOffFirstMs = 500
/** Longest wait after such failures. */
export const syncBackOffMostMs = 30_000
/** Sandboxes and containers that are started at the same time for each processor, on a machine that is fast enough; further ones wait their turn. */
export const startsPerProcessor = 4
/** So many at least: one that hangs must not hold up all others. */
export const fewestStarts = 2
/** A start that took less than this, four times what it takes alone, allows one more at a time; one that took longer than the next halves them. */
export const quickStartMs = 800
export const slowStartMs = 2_000
/** The start of a container that takes longer than this no longer holds up others. */
export const containerHoldsMs = 5_000
/** Longest look at a path behind which a server may be gone; then it counts as failed, and its volume is tried again. */
export const pathTimeoutMs = 10_000
/** Longest attempt to mount what a server has; then its Pod is told, and it is tried again. */
export const mountTimeoutMs = 30_000
/** First wait before a resize that failed is tried again; it doubles up to syncBackOffMostMs. */
export const resizeBackOffFirstMs = 1_000
/** Largest file from which a container takes variables; with a larger one it does not start. */
export const envFileBytes = 1024 * 1024
/** Credentials that are remembered to have pulled from one repository, and its images that are open to all; the oldest must be shown again. */
export const pullProofsKept = 100
/** How often a running Pod is looked at again when nothing calls for it: volumes refresh at this pace. */
export const resyncMs = 30_000

/**
 * How long the end of a Pod waits for the live peers' rules to let go of it, at most, and never more than half of what is left of
 * its grace period. They do within milliseconds unless they are busy; a signal before that refuses clients.
 */
export const endpointWithdrawMs = 5_000
/** Within the same time it waits until the Pod has read what its last clients sent, and looks this often. */
export const unreadLookMs = 100
/** An ending Pod waits so long, inside its grace period, for the first rules of a daemon that has just started. */
export const firstRulesMs = 5_000
/** Longest postStart hook; it fails then. Kubernetes knows no limit: a hook may fill a database. A preStop hook has the grace period. */
export const postStartMostMs = 86_400_000
/** Ended containers kept for each container name, for `logs --previous`; older ones are removed. */
export const keptDeadContainers = 1

/** First wait between two refusals of Pods of the same owner, which replaces them at once; it doubles up to refusalMostMs. */
export const refusalFirstMs = 1_000
export const refusalMostMs = 300_000
/** An owner of whose Pods none was refused for so long after that wait begins with the first one again. */
export const refusalForgetMs = 600_000

/** Longest termination message of a container, as in Kubernetes; the rest is cut. */
export const terminationMessageBytes = 4096
/** Lines and bytes taken from the log's end when the message falls back to the log. */
export const terminationLogLines = 80
export const terminationLogBytes = 2048

/** A container's log file is rotated when it is larger than this. */
export const logFileBytes = 10 * 1024 * 1024
/** Rotated log files kept for each container; the oldest is removed. */
export const logFilesKept = 4
/** How often log files are measured. */
export const logCheckMs = 10_000
/** Longest line of a log that the reader assembles; longer ones come in parts. */
export const logLineBytes = 256 * 1024

/** Longest URL and headers that the kubelet reads: the API server's 1 MiB and what that adds. More is refused with 431. */
export const serverHeaderBytes = (1024 + 64) * 1024
/** A caller that has been silent for so long is asked by the kernel whether it is still there. */
export const callerSilentMs = 10_000
/** A connection without a request is closed after this long, as in Kubernetes: longer than scrapers of metrics pause. */
export const callerIdleMs = 90_000
/** So long the API is not asked again whose token it was, as in Kubernetes; a deleted account has its rights for that time. */
export const tokenKnownMs = 120_000
/** So long a right counts that somebody had, as in Kubernetes, */
export const accessAllowedMs = 300_000
/** and so long one that he did not have. */
export const accessRefusedMs = 30_000
/** Answers of either kind that are remembered; the oldest is forgotten, and asked for again. */
export const accessAnswers = 1_000
/** A shell or a log that another machine has open here ends at most so long after that machine was removed. */
export const openRequestCheckMs = 10_000
/** Longest wait of /shoal/endpoint-out. */
export const endpointOutWaitMs = 1_000

/**
 * Time between two renewals of the Node's lease, and its duration in seconds as written into it. Kubernetes takes 10 s and 40 s. Nothing
 * here waits for these leases, and each renewal is a write that every peer applies.
 */
export const leaseRenewMs = 60_000
export const leaseDurationSeconds = 240
/** Wait before the lease is written again that could not be, as before a new Node is there. */
export const leaseAgainMs = 2_000
/** How often the Node's status is computed; it is written when it changed. */
export const nodeStatusCheckMs = 10_000
/** The runtime's images are listed for it this often, as in Kubernetes, and at once if one was loaded. */
export const nodeImagesMs = 30_000
/** The Node's status is written at least this often. */
export const nodeStatusReportMs = 300_000
/** Fields of it that the API has dropped, because it speaks an older release, are offered again after this time. */
export const nodeStatusDroppedMs = 30_000
/** How often it is looked which images are in use, and whether the disk has room. */
export const imageCheckMs = 60_000
/** Above this share of the disk in use, images that no container uses are removed, as in Kubernetes; */
export const imageRemovalFromShare = 0.85
/** until this share is in use. */
export const imageRemovalToShare = 0.8
/** An image that was in use, or came, less than this ago stays: its Pod may be about to start. */
export const imageLeastAgeMs = 120_000
/** Longest measure of what Pods have written to disk; what it has found until then counts. */
export const measureDiskTimeoutMs = 60_000
/** The next measure waits so many times as long as one took: it is to cost a few hundredths of a processor. */
export const measureDiskRest = 30
/** But never longer than this: the disk may fill meanwhile. */
export const measureDiskRestMostMs = 300_000
/** What is left of memory, disks and process ids is looked at between these times apart: the less, the sooner. */
export const pressureLookLeastMs = 1_000
export const pressureLookMostMs = 10_000
/** How often Pods with a limit of disk space are measured at most, and the bounds of all Pods are checked. */
export const pressureChoresMs = 10_000
/** A measure that found nobody whose end would help is repeated after this time at the earliest, unless things get worse. */
export const measureRestLeastMs = 10_000
/** Longest wait for the end of an evicted Pod; then the next one may go. */
export const evictionWaitMs = 60_000
/** After its end nobody else is evicted for this long: its memory is given back, and what it wrote is removed. */
export const memorySettleMs = 3_000
export const diskSettleMs = 30_000
/**
 * Room that is kept for the container runtime, in pieces of so many bytes and inodes. While a Pod cannot end for a full disk the first goes
 * after this wait, by when the Pod has been killed, and each further one after twice as long. Without any, people must make room.
 */
export const runtimeReserve = { pieces: 4, bytes: 4 * 1024 * 1024, inodes: 16, firstWaitMs: 4_000 } as const
/** The containers of an ended Pod that fill the disk are tried to be removed so often; then Pods that run may have to go. */
export const endedRemovalTries = 3
/** How often the sizes of local claims are noted while the disk has room. */
export const claimSizesMs = 3_600_000
/** The folder of a claim that is younger than this when it is first seen counts as having been empty. */
export const claimNewMs = 60_000
/** Grace of a Pod that must go for the sake of the others, as in Kubernetes. */
export const evictionGraceSeconds = 1
/** Processor shares of Pods that could not be set are tried again after this time. */
export const weightsRetryMs = 10_000
/** Images named in a Node's status; the largest ones, as Kubernetes does. */
export const nodeImages = 50
/** Names of one image in a Node's status. */
export const nodeImageNames = 5
/** Pods that a Node takes until --max-pods sets another number. */
export const podsPerNode = 110

/** Output of an exec probe that is kept for its message. */
export const probeOutputBytes = 10 * 1024
/** Answer of an HTTP probe that is read; the rest is dropped. A gRPC service that says more is unhealthy. */
export const probeBodyBytes = 10 * 1024

/** Service account tokens are renewed after this share of their life. */
export const tokenRenewShare = 0.8
/** A token request that asks for less gets this, the API's own minimum. */
export const tokenLeastSeconds = 600

/** A Ready Node whose runtime or network fails is reported NotReady only after this long: restarts take less. */
export const unreadyGraceMs = 10_000

/** While Pods run that must be unique, the end of the lease is looked for at least this often. */
export const leaseLookMs = 250
/** The same while the lease is over and nothing of them was found running. */
export const leaseOverLookMs = 2_000
/** After the end of the lease their containers get at most this long: `leaseStopMs` less the time to kill. As in warden.sh. */
export const uniqueGraceMs = 1_750
/** Ties that are remembered as ended; the oldest is forgotten. The state on disk lags by seconds, in which far fewer end. */
export const endedTiesMost = 1_000
/** With less time left of the lease nothing unique is started: the runtime must be done with it before the end. */
export const leaseStartMarginMs = 3_000
/** A claim that meets a newer version of its Pod is made anew so often; then the Pod is looked at again. */
export const claimAttempts = 4

/** How often the use of processor and memory is measured; rates are over the time since the measure before. */
export const statsEveryMs = 5_000
/** What was used is remembered for this long, in steps of this length, of this many Pods. */
export const pastSpanMs = 3_600_000
export const pastStepMs = 60_000
export const pastPodsMost = 500

/** A folder of a deleted volume that could not be removed is tried again after this time. */
export const reclaimRetryMs = 10_000

/**
 * Kubernetes replaces a container whose image or size has changed in one step, and its Pod stays Ready meanwhile. Here
 * the gap is reported only if it lasts this long, as during an image pull.
 */
export const replacementReportMs = 2_000
