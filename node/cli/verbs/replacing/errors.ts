// What the command says when a volume does not come back or move.
import { defineError } from '../../../base/errors.ts'

export const noSuchCopy = defineError<{ claim: string; source: string | undefined }>({
  code: 'SHOAL_NO_SUCH_COPY',
  message: ({ claim, source }) =>
    source === undefined
      ? `the volume of ${claim} has no complete copy`
      : `${source} is neither a copy of ${claim} nor one of its set-aside volumes`,
  remedy:
    'Nothing was changed. `shoal volume copies` lists the copies. If there is none, wait for the node, or start with an empty volume: `shoal volume abandon`.',
})

export const volumeNotReplaced = defineError<{ reasons: readonly string[] }>({
  code: 'SHOAL_VOLUME_NOT_REPLACED',
  message: ({ reasons }) => reasons.join('\n'),
  remedy: 'These volumes stay as they are. Fix the cause and run the command again.',
})

export const volumesStay = defineError<{ reasons: readonly string[] }>({
  code: 'SHOAL_VOLUMES_STAY',
  message: ({ reasons }) =>
    `the node stays in the cluster because some of its volumes have not moved; with --force it leaves without them:\n${reasons.join('\n')}`,
  remedy: 'Fix the cause and run the command again. Pods cannot use volumes on a node that has left.',
})

export const nodeStays = defineError<{ reasons: readonly string[] }>({
  code: 'SHOAL_NODE_STAYS',
  message: ({ reasons }) => `the node stays in the cluster:\n${reasons.join('\n')}`,
  remedy:
    'Fix the cause and run the command again. With --force, the node leaves immediately, without moving its volumes or Pods first.',
})
