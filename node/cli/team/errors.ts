// What can go wrong when the command sets up how people sign in, makes their kubeconfigs, or reads the audit log.
import { defineError } from '../../base/errors.ts'

export const clusterTooOld = defineError<{ readonly what: string }>({
  code: 'SHOAL_CLUSTER_TOO_OLD',
  message: ({ what }) => `the node that responded runs a version that has no ${what}`,
  remedy: 'Upgrade all nodes with `shoal upgrade`, then try again.',
})

export const settingRefused = defineError<{ readonly file: string; readonly problems: readonly string[] }>({
  code: 'SHOAL_SETTING_REFUSED',
  message: ({ file, problems }) => `${file} was rejected:${problems.map((problem) => `\n  ${problem}`).join('')}`,
  remedy: 'The settings were not changed. Fix the cause and run the command again.',
  exitStatus: 2,
})

export const noProvider = defineError<object>({
  code: 'SHOAL_OIDC_NOT_SET_UP',
  message: () => 'the cluster has no OpenID provider',
  remedy: 'Configure one with `shoal oidc setup --issuer URL --client-id ID`.',
})

export const noAuditPolicy = defineError<object>({
  code: 'SHOAL_AUDIT_NOT_SET_UP',
  message: () => 'the cluster has no audit policy, so nothing is recorded',
  remedy: 'Enable the audit log with `shoal audit setup`.',
})

export const noSuchKubeconfig = defineError<{ readonly name: string }>({
  code: 'SHOAL_NO_SUCH_USER',
  message: ({ name }) => `no valid kubeconfig has the name or id ${JSON.stringify(name)}`,
  remedy: '`shoal user list` shows the valid kubeconfigs.',
})

/** Revoking the grant would leave Pods that use it, and that could not be replaced. */
export const grantInUse = defineError<{ readonly objects: string }>({
  code: 'SHOAL_GRANT_IN_USE',
  message: ({ objects }) => `nothing was revoked, because a grant is in use by ${objects}`,
  remedy: 'Deploy the project without it, or delete these objects. Try again when their Pods have ended.',
})
