// What can go wrong with an upgrade: the package, the machines, or another upgrade.
import { defineError } from '../base/errors.ts'
import { someOf } from '../base/many.ts'

export const notAPackage = defineError<{ reason: string }>({
  code: 'SHOAL_NOT_A_PACKAGE',
  message: ({ reason }) => `the file is not a valid upgrade package: ${reason}`,
  remedy: 'Nothing was changed. Create one with `shoal bundle shoal.tar.gz`.',
})

export const notUpgradable = defineError<{ peers: readonly string[] }>({
  code: 'SHOAL_NOT_UPGRADABLE',
  message: ({ peers }) => `${someOf(peers)} cannot be upgraded from here: Shoal was not installed there, or is too old`,
  remedy:
    "Nothing was changed. On a node with an older installation, run the new version's `shoal install` once. For `shoal up` or containers, update the clone or image and restart them.",
})

export const upgradeRuns = defineError<{ version: string }>({
  code: 'SHOAL_UPGRADE_RUNS',
  message: ({ version }) => `an upgrade to version ${version}, or its rollback, is in progress`,
  remedy: 'Wait for it to finish (`shoal upgrade --status`), or roll it back with `shoal upgrade --abort`.',
})

export const noUpgrade = defineError<Record<string, never>>({
  code: 'SHOAL_NO_UPGRADE',
  message: () => 'no upgrade is in progress',
  remedy: 'To return to an older version, upgrade to its package.',
})

export const packageTooOld = defineError<{ version: string; known: number; agreed: number }>({
  code: 'SHOAL_PACKAGE_TOO_OLD',
  message: ({ version, known, agreed }) =>
    `version ${version} cannot read the cluster's data: it supports feature levels up to ${known}, and the cluster uses level ${agreed}`,
  remedy: 'Nothing was changed. Use a newer package. A feature level cannot be lowered.',
})

export const otherProcessor = defineError<{ processor: string; peers: readonly string[] }>({
  code: 'SHOAL_OTHER_PROCESSOR',
  message: ({ processor, peers }) =>
    `the package is for the ${processor} architecture, and ${someOf(peers)} cannot run it`,
  remedy:
    'Nothing was changed. Create the package with `shoal bundle` on a machine with the same architecture as these nodes.',
})
