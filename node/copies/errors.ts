// What can go wrong between a volume and those who hold its copies.
import { defineError } from '../base/errors.ts'

/** A peer or a bucket does not answer, or not as it should. */
export const holderFailed = defineError<{ readonly reason: string }>({
  code: 'SHOAL_HOLDER_FAILED',
  message: ({ reason }) => reason,
  remedy:
    'See whether that peer runs (shoal status), or the bucket answers. Copies are tried again by themselves, and go to another peer after half an hour.',
})

/** The holder keeps what is left of its disk for itself. */
export const holderFull = defineError<{ readonly reason: string }>({
  code: 'SHOAL_HOLDER_FULL',
  message: ({ reason }) => reason,
  remedy: 'Make room on that machine, or add one. The copies that it has are as they were.',
})

/** A repository has lost a file, or one does not read as it was written. */
export const copyDamaged = defineError<{ readonly reason: string }>({
  code: 'SHOAL_COPY_DAMAGED',
  message: ({ reason }) => reason,
  remedy: 'The peer of the volume makes a new copy by itself. Look at the disk of the holder.',
})

/** Restic could not do it, for a reason on this machine or in what it read. */
export const resticFailed = defineError<{ readonly status: number; readonly reason: string }>({
  code: 'SHOAL_RESTIC_FAILED',
  message: ({ reason }) => reason,
  remedy: 'Do what the reason says on the peer of the volume. Earlier copies are as they were.',
})

/** This peer has not what it takes to copy a volume. */
export const notCopied = defineError<{ readonly reason: string }>({
  code: 'SHOAL_NOT_COPIED',
  message: ({ reason }) => reason,
  remedy: 'Do what the reason says. Earlier copies are as they were.',
})

/** A request for a repository's files that is wrong, or not allowed. */
export const repositoryRefused = defineError<{ readonly httpStatus: number; readonly reason: string }>({
  code: 'SHOAL_REPOSITORY_REFUSED',
  message: ({ reason }) => reason,
  remedy:
    'A guest may use the repositories of its own volumes only. What was changed on its way is sent again with the next copy.',
})
