// What can go wrong between a volume and those who hold its copies.
import { defineError } from '../base/errors.ts'

/** A peer or a bucket does not answer, or not as it should. */
export const holderFailed = defineError<{ readonly reason: string }>({
  code: 'SHOAL_HOLDER_FAILED',
  message: ({ reason }) => reason,
  remedy:
    'Check that the node (`shoal status`) or bucket is reachable. Copies are retried automatically, and go to another node after 30 minutes.',
})

/** The holder keeps what is left of its disk for itself. */
export const holderFull = defineError<{ readonly reason: string }>({
  code: 'SHOAL_HOLDER_FULL',
  message: ({ reason }) => reason,
  remedy: 'Free disk space on that node, or add a node. Existing copies are not affected.',
})

/** A repository has lost a file, or one does not read as it was written. */
export const copyDamaged = defineError<{ readonly reason: string }>({
  code: 'SHOAL_COPY_DAMAGED',
  message: ({ reason }) => reason,
  remedy: "Check the disk or bucket that stores the copy. The volume's node creates a new copy automatically.",
})

/** Restic could not do it, for a reason on this machine or in what it read. */
export const resticFailed = defineError<{ readonly status: number; readonly reason: string }>({
  code: 'SHOAL_RESTIC_FAILED',
  message: ({ reason }) => reason,
  remedy: "Fix the cause on the volume's node. Existing copies are not affected.",
})

/** This peer has not what it takes to copy a volume. */
export const notCopied = defineError<{ readonly reason: string }>({
  code: 'SHOAL_NOT_COPIED',
  message: ({ reason }) => reason,
  remedy: 'Fix the cause. Existing copies are not affected.',
})

/** A request for a repository's files that is wrong, or not allowed. */
export const repositoryRefused = defineError<{ readonly httpStatus: number; readonly reason: string }>({
  code: 'SHOAL_REPOSITORY_REFUSED',
  message: ({ reason }) => reason,
  remedy:
    'A guest can access only the repositories of its own volumes. Data that was corrupted in transit is sent again with the next copy.',
})
