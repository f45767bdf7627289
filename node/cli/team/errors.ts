// What can go wrong when the command sets up how people sign in, makes their kubeconfigs, or reads the audit log.
import { defineError } from '../../base/errors.ts'

export const clusterTooOld = defineError<{ readonly what: string }>({
  code: 'SHOAL_CLUSTER_TOO_OLD',
  message: ({ what }) => `the peer that answered is of a release that has no ${what}`,
  remedy: 'Bring all machines to this release with `shoal upgrade`.',
})

export const settingRefused = defineError<{ readonly file: string; readonly problems: readonly string[] }>({
  code: 'SHOAL_SETTING_REFUSED',
  message: ({ file, problems }) => `${file} is refused:${problems.map((problem) => `\n  ${problem}`).join('')}`,
  remedy: 'The cluster has the setting that it had before. Mend these and type the command again.',
  exitStatus: 2,
})

export const noProvider = defineError<object>({
  code: 'SHOAL_OIDC_NOT_SET_UP',
  message: () => 'the cluster has no OpenID provider',
  remedy: 'Name one with `shoal oidc setup --issuer URL --client-id ID`.',
})

export const noAuditPolicy = defineError<object>({
  code: 'SHOAL_AUDIT_NOT_SET_UP',
  message: () => 'the cluster has no audit policy, so nothing is recorded',
  remedy: 'Switch the audit log on with `shoal audit setup`.',
})

export const noSuchKubeconfig = defineError<{ readonly name: string }>({
  code: 'SHOAL_NO_SUCH_USER',
  message: ({ name }) => `no personal kubeconfig has the name or id ${JSON.stringify(name)}`,
  remedy: '`shoal user list` shows those that count.',
})
