// What can go wrong with an upgrade: the package, the machines, or another upgrade.
import { defineError } from '../base/errors.ts'
import { someOf } from '../base/many.ts'

export const notAPackage = defineError<{ reason: string }>({
  code: 'SHOAL_NOT_A_PACKAGE',
  message: ({ reason }) => `the file is no package that machines could be upgraded to: ${reason}`,
  remedy: 'Nothing was changed. Make one with `shoal bundle shoal.tar.gz`.',
})

export const notUpgradable = defineError<{ peers: readonly string[] }>({
  code: 'SHOAL_NOT_UPGRADABLE',
  message: ({ peers }) =>
    `${someOf(peers)} cannot be upgraded from here: Shoal was not installed there, or is too old for it`,
  remedy:
    'Nothing was changed. Where an older version is installed, run `shoal install` of the new one once. Machines of `shoal up` and containers run the copy or the image that started them: renew that, and start them again.',
})

export const upgradeRuns = defineError<{ version: string }>({
  code: 'SHOAL_UPGRADE_RUNS',
  message: ({ version }) => `the machines are on their way to version ${version} or back from it`,
  remedy: 'See `shoal upgrade --status`, and wait for its end. `shoal upgrade --abort` takes everybody back.',
})

export const noUpgrade = defineError<Record<string, never>>({
  code: 'SHOAL_NO_UPGRADE',
  message: () => 'no upgrade is under way that could be aborted',
  remedy: 'To return to an older version, upgrade to its package.',
})

export const packageTooOld = defineError<{ version: string; known: number; agreed: number }>({
  code: 'SHOAL_PACKAGE_TOO_OLD',
  message: ({ version, known, agreed }) =>
    `version ${version} cannot read what the cluster has stored: it knows feature levels up to ${known}, and level ${agreed} is agreed`,
  remedy: 'Nothing was changed. Take a newer package: levels never fall.',
})

export const otherProcessor = defineError<{ processor: string; peers: readonly string[] }>({
  code: 'SHOAL_OTHER_PROCESSOR',
  message: ({ processor, peers }) =>
    `the package is for processors of type ${processor}, and ${someOf(peers)} cannot run it`,
  remedy: 'Nothing was changed. Make the package with `shoal bundle` on a machine whose processor is like theirs.',
})
