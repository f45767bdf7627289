// How much of a project's history is kept, and how far its origin is traced.

/** The oldest revision beyond this number is deleted, with the files and images that only it needs. */
export const maxRevisions = 10

/** A stored revision that unpacks to more counts as damaged. Files are not part of it. */
export const maxRevisionBytes = 16 * 1024 * 1024

/** A clone of a local clone is followed through this many repositories to find its remotes. */
export const maxCloneDepth = 4
