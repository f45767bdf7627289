// What the command says when a volume does not come back or move.
import { defineError } from '../../../base/errors.ts'

export const noSuchCopy = defineError<{ claim: string; source: string | undefined }>({
  code: 'SHOAL_NO_SUCH_COPY',
  message: ({ claim, source }) =>
    source === undefined
      ? `the volume of ${claim} has no copy that is whole`
      : `${source} is neither a copy of ${claim} nor a volume that it has set aside`,
  remedy:
    'Nothing was changed. `shoal volume copies` shows what there is. Without a copy, wait for the peer, or begin empty: `shoal volume abandon`.',
})

export const volumeNotReplaced = defineError<{ reasons: readonly string[] }>({
  code: 'SHOAL_VOLUME_NOT_REPLACED',
  message: ({ reasons }) => reasons.join('\n'),
  remedy: 'The claims that are named have the volumes that they had. Remove the cause, and run the command again.',
})

export const volumesStay = defineError<{ reasons: readonly string[] }>({
  code: 'SHOAL_VOLUMES_STAY',
  message: ({ reasons }) =>
    `the peer stays in the cluster, for some of its volumes have not moved; with --force it goes without them:\n${reasons.join('\n')}`,
  remedy:
    'Remove the cause, and run the command again. Volumes that a peer takes with it are out of reach of all Pods.',
})

export const nodeStays = defineError<{ reasons: readonly string[] }>({
  code: 'SHOAL_NODE_STAYS',
  message: ({ reasons }) => `the node stays in the cluster:\n${reasons.join('\n')}`,
  remedy:
    'Remove the cause, and run the command again. With --force the node leaves at once, without its volumes being moved or its Pods replaced first.',
})
