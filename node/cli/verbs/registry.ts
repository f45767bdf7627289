// The list of verbs. To add one: a file in this folder and a line here.
import { notifyVerbs } from '../notify/verbs.ts'
import type { Verb, VerbGroup } from '../verb.ts'
import { addVerb } from './add.ts'
import { deployVerb, historyVerb, rollbackVerb, undeployVerb } from './deploy.ts'
import { backupVerb } from './backup.ts'
import { benchVerb } from './bench.ts'
import { diffVerb } from './diff.ts'
import { completionVerb } from './completion.ts'
import { dashboardVerb } from './dashboard.ts'
import { initVerb, joinVerb, relayVerb, yardVerb } from './daemon.ts'
import { doctorVerb } from './doctor.ts'
import { demoVerb } from './demo.ts'
import { backupsVerbs, copyFilesVerbs } from './files/verbs.ts'
import { downVerb, machineVerb, upVerb, whereVerb } from './machine.ts'
import { imageLoadVerb } from './image.ts'
import { bundleVerb, installVerb, useProxyVerb } from './install.ts'
import { linkVerb, pauseImageVerb, runtimeConfigVerb, runtimeRepairVerb, stateVerb } from './inner.ts'
import { kubeconfigVerb, leaveVerb, peerRemoveVerb, peerTrustVerb, statusVerb } from './cluster.ts'
import { keysRotateVerb } from './keys.ts'
import { overlayVerb } from './overlay.ts'
import { recoverVerb } from './recover.ts'
import { policyVerb } from './backups/policy.ts'
import { promoteVerb } from './backups/takeover.ts'
import { restoreVerb } from './restore.ts'
import { daemonVerb } from './run-daemon.ts'
import { serviceVerbs } from './services/verbs.ts'
import { simVerb } from './sim.ts'
import { auditVerbs } from './team/audit.ts'
import { grantVerb } from './team/grant.ts'
import { oidcVerbs } from './team/oidc.ts'
import { userVerbs } from './team/user.ts'
import { tokenCreateVerb, tokenDeleteVerb, tokenListVerb } from './token.ts'
import { undoVerb } from './undo.ts'
import { uninstallVerb } from './uninstalling/uninstall.ts'
import { upgradeVerb } from './upgrade.ts'
import { replacingVerbs } from './replacing/verbs.ts'
import { volumeBackupVerb, volumeRestoreVerb, volumeRevertVerb } from './volume-backup.ts'
import { volumeAbandonVerb, volumeListVerb } from './volume.ts'
import { volumeDeletedVerb, volumePurgeVerb } from './volumes/deleted.ts'
import { volumeDeleteVerb } from './volumes/deleting.ts'
import { acmeVerbs } from './web/acme.ts'
import { accessLogVerb } from './web/access-log.ts'
import { dnsVerbs } from './web/dns.ts'
import { ingressVerb } from './web/ingress.ts'
import { dismissVerb } from '../why/dismiss.ts'
import { whyVerb } from './why.ts'

/** In the order of `shoal --help`. */
export const verbGroups: readonly VerbGroup[] = [
  {
    title: 'Applications',
    verbs: [deployVerb, ...serviceVerbs, historyVerb, rollbackVerb, undeployVerb],
  },
  {
    title: 'Status and troubleshooting',
    parents: { notify: 'get notified of problems by mail, chat or webhook' },
    verbs: [statusVerb, whyVerb, doctorVerb, dismissVerb, dashboardVerb, diffVerb, undoVerb, ...notifyVerbs],
  },
  {
    title: 'Data',
    parents: {
      backups: 'show and change the backup policy, list backups and extract files from them',
      volume: 'list, move, back up and recover volumes',
      image: 'load images without a registry',
    },
    verbs: [
      backupVerb,
      policyVerb,
      ...backupsVerbs,
      restoreVerb,
      promoteVerb,
      volumeListVerb,
      ...replacingVerbs,
      ...copyFilesVerbs,
      volumeBackupVerb,
      volumeRestoreVerb,
      volumeRevertVerb,
      volumeAbandonVerb,
      volumeDeleteVerb,
      volumeDeletedVerb,
      volumePurgeVerb,
      imageLoadVerb,
    ],
  },
  {
    title: 'Nodes',
    parents: {
      peer: 'remove a node, or change whether it is trusted',
      token: 'manage invitations to join the cluster',
    },
    verbs: [
      addVerb,
      upgradeVerb,
      installVerb,
      uninstallVerb,
      bundleVerb,
      initVerb,
      joinVerb,
      leaveVerb,
      peerRemoveVerb,
      peerTrustVerb,
      tokenCreateVerb,
      tokenListVerb,
      tokenDeleteVerb,
      recoverVerb,
      daemonVerb,
    ],
  },
  {
    title: 'Network',
    parents: {
      acme: "manage automatic HTTPS certificates from Let's Encrypt or another ACME authority",
      dns: 'manage public DNS records at your DNS provider',
    },
    verbs: [...acmeVerbs, ...dnsVerbs, ingressVerb, accessLogVerb, overlayVerb, useProxyVerb],
  },
  {
    title: 'Access',
    parents: {
      user: 'manage personal kubeconfigs',
      oidc: 'manage single sign-on with OpenID Connect',
      audit: 'configure and read the audit log',
      keys: "manage the cluster's signing and encryption keys",
    },
    verbs: [kubeconfigVerb, ...userVerbs, grantVerb, ...oidcVerbs, ...auditVerbs, keysRotateVerb],
  },
  { title: 'Local clusters and development', verbs: [upVerb, demoVerb, downVerb, machineVerb, simVerb, benchVerb] },
  {
    title: 'Other',
    verbs: [
      completionVerb(() => verbs),
      yardVerb,
      relayVerb,
      whereVerb,
      stateVerb,
      runtimeConfigVerb,
      runtimeRepairVerb,
      pauseImageVerb,
      linkVerb,
    ],
  },
]

export const verbs: readonly Verb[] = verbGroups.flatMap((group) => group.verbs)
