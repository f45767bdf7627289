// The blocks of tar archives, for code that steps through an archive by offsets. The package `tar` reads and writes
// the headers. Source: POSIX, pax interchange format.

/** The size of a header, and the unit to which content is padded. */
export const tarBlockBytes = 512

/** Whether a block, read where a header is due, ends the archive. */
export const isTarEnd = (block: Buffer): boolean => block.every((byte) => byte === 0)

/** The bytes that content of this size takes in an archive. */
export const paddedSize = (sizeBytes: number): number => Math.ceil(sizeBytes / tarBlockBytes) * tarBlockBytes
