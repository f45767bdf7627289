// Limits of the composition: waits and sizes that belong to no zone.
import type { PaceOptions } from '../base/pace.ts'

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
/** A leaving peer waits this long for its Pods to be moved. */
export const drainTimeoutMs = 60_000
/** It waits this long for what still runs then, as Pods of DaemonSets that came back. */
export const dismissTimeoutMs = 40_000
/** How long `shoal status` on a guest waits for a full peer to tell more. */
export const statusAnswerMs = 1_000
/** A leaving guest hears this late that it was removed, or that nobody can do it. */
export const forgottenWithinMs = 15_000
/** How often a leaving peer looks whether its Pods are gone. */
export const drainPollMs = 200
/** A machine whose daemon is silent has this long to show that it runs; what the death of one costs grows by as much. */
export const signOfLifeMs = 250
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

/** How often a peer looks whether an upgrade wants something of it. */
export const upgradeLookMs = 1_000
/** Where nobody has wished for one, it is enough to look so many times more seldom. */
export const looksWithoutWish = 10
/** How long a step of an upgrade waits for agreement; the next look tries again. */
export const upgradeCommitMs = 5_000

/** A backup reads so many objects before it looks whether others should get their turn. */
export const backupPortion = 250
/** How it gives way to others. A cluster of 100,000 objects is saved within 10 s on two processors that three peers share. */
export const backupPace: PaceOptions = { workMs: 4, restMs: 18, restMostMs: 36 }
/** So often it begins anew when history has forgotten its revision, which takes 64 MiB of changes within seconds. */
export const backupAttempts = 3

/** How often the peer that makes backups on the schedule looks whether one is due. */
export const backupLookMs = 5_000

/** A restore plans so many objects before others get their turn. */
export const restorePortion = 50
/** It writes so many objects, or so many bytes of them, in one transaction. Fewer: slower; more: others wait longer. */
export const restoreWrites = 64
export const restoreWriteBytes = 256 * 1024
/** After each of them it rests, so that the peers serve others, whose writes wait in the same line; and while it reads and plans, as a backup does. */
export const restoreWritePace: PaceOptions = { workMs: 0, restMs: 15, restMostMs: 30 }
export const restorePace: PaceOptions = { workMs: 4, restMs: 6, restMostMs: 12 }
export const restoreCommitMs = 30_000
/** An object that others write meanwhile is planned so often before it is given up. */
export const restoreAttempts = 5
export const restorePauseMs = 200
/** So many objects are listed one by one; the others are only counted. */
export const restoreLinesMost = 1_000

/** How often a peer looks whether the Secrets in its journal have to be encrypted anew. */
export const journalKeysLookMs = 60_000
/** Requests of one program that says nothing of its calls are one change if no more than this is between them. */
export const sameCallMs = 2_000
/** What the cluster deletes follows from something within this time. Of earlier causes `shoal diff --since` does not know. */
export const causeSpanMs = 30 * 60_000
/** Changes of single objects that `shoal diff` and `shoal undo` look through; of more than these the older half is passed over. */
export const changedObjectsMost = 200_000
/** An object that returns waits so long for its kind to be served, whose definition has just returned. */
export const kindServedMs = 15_000
export const kindServedPollMs = 250
