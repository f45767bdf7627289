// Errors of identity: keys, certificates and invitations that are damaged, over or not ours.
// Authentication and authorisation of API clients answer with Status objects instead; they are not here.
import { defineError } from '../base/errors.ts'

export const keyDamaged = defineError<{ readonly path: string }>({
  code: 'SHOAL_KEY_DAMAGED',
  message: ({ path }) => `the node's key in ${path} cannot be read`,
  remedy: 'Restore the file from a backup. Or delete everything in the data directory except `volumes`, and join again as a new node.',
})

export const invitationDamaged = defineError<{ readonly why: string }>({
  code: 'SHOAL_INVITATION_DAMAGED',
  message: ({ why }) => `the invitation is damaged: ${why}`,
  remedy: 'Copy the whole invitation again. If it has several lines, run `shoal join -` and paste them. `shoal token create` creates a new one.',
  exitStatus: 2,
})

export const invitationExpired = defineError<{ readonly id: string; readonly expired: string }>({
  code: 'SHOAL_INVITATION_EXPIRED',
  message: ({ id, expired }) => `invitation ${id} expired at ${expired}`,
  remedy: 'Create a new one with `shoal token create` on any full peer.',
  exitStatus: 2,
})

export const invitationUsedUp = defineError<{ readonly id: string; readonly uses: number }>({
  code: 'SHOAL_INVITATION_USED_UP',
  message: ({ id, uses }) => `invitation ${id} is used up: it was valid for ${uses} ${uses === 1 ? 'node' : 'nodes'}`,
  remedy: 'Create a new one with `shoal token create` on any full peer.',
  exitStatus: 2,
})

export const invitationUnknown = defineError<{ readonly id: string }>({
  code: 'SHOAL_INVITATION_UNKNOWN',
  message: ({ id }) => `the cluster has no invitation ${id}: it was deleted, or is from before a recovery`,
  remedy: 'Create a new one with `shoal token create` on any full peer.',
  exitStatus: 2,
})

export const certificateRefused = defineError<{ readonly why: string }>({
  code: 'SHOAL_CERTIFICATE_REFUSED',
  message: ({ why }) => `the certificate was rejected: ${why}`,
  remedy: 'Check that both sides belong to the same cluster and that their clocks agree (`shoal doctor`).',
})

export const nodeNameInvalid = defineError<{ readonly name: string }>({
  code: 'SHOAL_NODE_NAME_INVALID',
  message: ({ name }) => `${JSON.stringify(name)} is not a valid node name: use at most 253 lowercase letters, digits, '-' and '.'`,
  remedy: 'Choose another name with --name.',
  exitStatus: 2,
})
