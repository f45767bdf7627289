// What the store keeps at most, and what happens then.

/** History by the leader's clock. Older transactions are forgotten: reads and watches from them get `expired`. */
export const historyMs = 5 * 60_000

/** History in memory, estimated; less on a small machine. The oldest transactions are forgotten beyond it, however young. */
export const historyBytes = 64 * 1024 * 1024

/** What a remembered transaction or event costs beside its values. */
export const historyOverheadBytes = 300

/** Lists of rows that were read and have not changed since. At the bound all are forgotten; one of over an eighth of it is not kept. */
export const keptRangesBytes = 1024 * 1024

/** Events waiting in one watch. Beyond it, or when history has forgotten the first of them, the watch ends with `behind`, and its consumer lists again. */
export const watchQueueEvents = 10_000

/** While the state moves on, the store looks this often for watches whose queues reach further back than history. */
export const watchCheckMs = 1_000

/**
 * How long a change waits for others before they are written to disk together. Each write syncs, on the disk that the log is
 * synced on. Longer: fewer syncs in the log's way; shorter: less of the log to apply again after a crash.
 */
export const persistDelayMs = 500

/** Bytes of changes waiting to be written. Beyond it they are written at once. */
export const persistBatchBytes = 8 * 1024 * 1024

/**
 * Entries that were agreed so long ago come from a log, after a start or an absence, and can come from there again. Their changes
 * wait longer, and until they are more: most are replaced by what follows at once, and the disk is busy with the log.
 */
export const replayedMs = 10_000
export const replayDelayMs = 5_000
export const replayBatchBytes = 256 * 1024 * 1024

/** Pause before a failed write to the state's files is tried again, after they were opened anew. */
export const persistRetryMs = 2_000

/**
 * Rows that level compresses and writes together. Its own 4 KiB suit those who read single rows, which nobody does here: objects that
 * are alike take far less in large blocks, and level writes them again and again.
 */
export const stateBlockBytes = 64 * 1024

/** Rows that level's thread hands over at a time while the state is read. */
export const stateReadBytes = 1024 * 1024

/** Rows in one chunk of a snapshot, before compression. A chunk may be longer by one row. */
export const snapshotChunkBytes = 512 * 1024

/** An expanded chunk. A chunk that says to be longer is refused. */
export const snapshotChunkMostBytes = 16 * 1024 * 1024

/**
 * What a log holds when it is opened goes to its user in parts of about this size, where it is not whole files. Larger: memory
 * for each part that is used once; smaller: more messages between the threads.
 */
export const recoveredPartBytes = 512 * 1024

/** A segment file of the log; made at once in full, so that a full disk shows when a segment begins and not inside it. */
export const logSegmentBytes = 16 * 1024 * 1024

/**
 * With less than `below` free the disk under the store counts as full: the log could not begin another segment. It does so `until` it
 * has more than the spares of the reserve would give it.
 */
export const fullDisk = { below: { bytes: logSegmentBytes, inodes: 16 }, until: { bytes: 2.5 * logSegmentBytes, inodes: 64 } } as const

/** What one spare of the reserve holds: enough for the files that a start makes. */
export const spareInodes = 20

/** Before a write the disk is measured again if that is longer ago. */
export const diskLookMs = 100

/** Without writes it is measured this often, and a peer whose disk is full says so to the others again. */
export const diskNewsMs = 5_000

/** How often the reserve is made whole, if there is room. */
export const reserveRetryMs = 60_000

/** While disks are full, an object may grow by this much with one write, as a Pod does by its status. One beyond `smallObjectBytes` may only shrink. */
export const smallGrowthBytes = 8 * 1024
export const smallObjectBytes = 128 * 1024

/** The hash of the state is remembered at every so many entries, so that peers can compare theirs at the same index. */
export const checkpointEntries = 64

/** So many of these hashes are kept; older ones are forgotten. */
export const keptCheckpoints = 64

/**
 * Entries of the journal in one frame, before compression. Larger: fewer bytes on disk; smaller: less memory for who reads. With the
 * entry that fills it, a frame should fit the 1 MiB that writers pass on to each other (bytes.ts).
 */
export const journalFrameBytes = 896 * 1024

/** A file whose frames are smaller than this on average is written anew in large ones once it is full. */
export const journalFrameLeastBytes = 32 * 1024

/** A file of the journal, or an eighth of what the journal may take if that is less: the oldest file goes as a whole. */
export const journalFileBytes = 2 * 1024 * 1024

/** Changes that wait for a disk that fails or is full. Beyond it they are lost to the journal, which says so. */
export const journalPendingBytes = 16 * 1024 * 1024

/** Folders of keys for which the store remembers who watches them. With one more it forgets all, and looks again. */
export const watchedFoldersKept = 256
