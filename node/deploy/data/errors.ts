// Why a project's existing data is not copied into its volumes.
import { defineError } from '../../base/errors.ts'

/** A copy of files that are being written may be useless. */
export const dataInUse = defineError<{ readonly source: string; readonly containers: readonly string[] }>({
  code: 'SHOAL_DATA_IN_USE',
  message: ({ source, containers }) => `a running container can write to ${source}: ${containers.join(', ')}`,
  remedy: 'Stop the container, for example with `docker compose stop`, and deploy again.',
})

/** A part of the data is never copied in place of the whole. */
export const dataUnreadable = defineError<{ readonly source: string; readonly reason: string }>({
  code: 'SHOAL_DATA_UNREADABLE',
  message: ({ source, reason }) => `${source} cannot be copied: ${reason}`,
  remedy: 'Deploy as a user who can read all of it, for example with sudo. To start without it, use a named volume.',
})

/** Nobody is there to ask. */
export const dockerDataFound = defineError<{ readonly project: string }>({
  code: 'SHOAL_DOCKER_DATA_FOUND',
  message: ({ project }) => `Docker has data of ${project}, and its services would start without it`,
  remedy: 'Pass --copy-docker-volumes to copy it, or --no-copy-docker-volumes to start without it.',
})

/** Only its owner knows which is the right one. */
export const dockerDataAmbiguous = defineError<{ readonly claim: string; readonly nodes: readonly string[] }>({
  code: 'SHOAL_DOCKER_DATA_AMBIGUOUS',
  message: ({ claim, nodes }) => `Docker has data for the volume ${claim} on several nodes: ${nodes.join(', ')}`,
  remedy: 'Choose one with the constraint node.hostname==NAME in deploy.placement, or pass --no-copy-docker-volumes.',
})

/** The copy was asked for, so the deployment does not go on without it. */
export const dockerDataUnchecked = defineError<{ readonly reason: string }>({
  code: 'SHOAL_DOCKER_DATA_UNCHECKED',
  message: ({ reason }) => `Docker's volumes cannot be copied: ${reason}`,
  remedy: 'Deploy as an administrator, with every node ready and upgraded, or omit --copy-docker-volumes.',
})

/** Its container would start on a partial copy. */
export const volumeAwaited = defineError<{ readonly claim: string; readonly source: string }>({
  code: 'SHOAL_VOLUME_AWAITED',
  message: ({ claim, source }) => `${source} cannot be copied while a deployed service waits for the volume ${claim}`,
  remedy: 'Run `shoal undeploy`, which keeps the other volumes, and deploy again.',
})

/** The volume is removed, and the next deployment begins again. */
export const dataNotCopied = defineError<{ readonly source: string; readonly reason: string }>({
  code: 'SHOAL_DATA_NOT_COPIED',
  message: ({ source, reason }) => `${source} was not copied: ${reason}`,
  remedy: 'The source is unchanged. Correct the cause, and deploy again.',
})
