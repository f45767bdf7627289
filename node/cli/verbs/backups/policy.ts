// Shows and changes the backup policy. A change has only the fields whose flags were given, and the daemon keeps the
// others.
import { resolve } from 'node:path'
import { checkPassphrase } from '../../../backup/file/sealing.ts'
import type { PolicyView } from '../../../backup/model/policy.ts'
import { isBucket } from '../../../backup/places/place.ts'
import { changedPolicy, newerFlagIn, type PolicyFields, serverFields } from '../../../backup/policy.ts'
import { compatibleEvery, keepIn, scheduleIn, trialStartField } from '../../../backup/schedule.ts'
import { selectionFields, selectionIn } from '../../../backup/volumes/selection.ts'
import { noBucketAccess, noPolicy } from '../../../backup/errors.ts'
import { controlRoutes } from '../../../control/routes.ts'
import { placeFields } from '../../backup-places.ts'
import { unknownRouteCode } from '../../control-client.ts'
import { badArgument, requestRefused } from '../../errors.ts'
import { askPassphrase, passphraseFlag, passphraseInFile } from '../../passphrase.ts'
import { scheduleNeedsPeers } from '../../remote/errors.ts'
import { type TargetFlags, targetFlags } from '../../remote/flags.ts'
import { askDaemon, isRemote } from '../../target.ts'
import { clusterTooOld } from '../../team/errors.ts'
import { type CliContext, defineVerb, type Flags, givenFlags, jsonFlag } from '../../verb.ts'
import { changeNotes, contentsText, mayNarrow, policyLines, retentionText, timesText } from './policy-words.ts'
import { trialStartFields, trialStartFlag } from './project.ts'
import { awaitFirstBackup, readPolicy } from '../../backups/running.ts'
import { selectData, selectionFlags, sourcesOf } from './selecting.ts'

/** The flags that set a field of the policy. */
export const policyFlags = [
  ['--every <time>', 'schedule backups at this interval, such as 30m, 6h or 1d; `never` stops the schedule'],
  ['--at <time>', 'the time of day of scheduled backups, such as 03:30; weekly ones are made on Sunday'],
  ['--no-at', 'count the interval from the last backup again'],
  ['--time-zone <zone>', "the zone of --at and of the retention, such as Europe/Berlin (default: this machine's)"],
  ['--keep <n>', 'the number of latest backups that the schedule keeps (default: 30)'],
  ['--keep-daily <n>', 'also keep the last backup of this many days'],
  ['--keep-weekly <n>', 'also keep the last backup of this many weeks'],
  ['--keep-monthly <n>', 'also keep the last backup of this many months'],
  ['--keep-yearly <n>', 'also keep the last backup of this many years'],
  ['--keep-removed <time>', 'keep the last backup of removed or excluded data this much longer (default: 90d)'],
  ['--on-peers', 'with --every from outside the cluster: confirm that the folder is mounted on every full peer'],
  ['--seal', 'encrypt the backup with a passphrase, so that another cluster can restore its Secrets'],
  ['--no-seal', 'stop encrypting scheduled backups with a passphrase'],
  [
    '--volumes',
    'include local-path volumes and built or loaded images; implies --seal, and needs a quorum and a folder or bucket',
  ],
  ['--no-volumes', 'stop including volumes, host folders and images'],
  ...selectionFlags,
  trialStartFlag,
  ['--no-trial-start', 'start no projects in the weekly trial restore'],
  passphraseFlag,
] as const
type PolicyFlags = Flags<typeof policyFlags> & TargetFlags

/** The flags that mean nothing to a single backup. */
export const scheduleOnlyFlags = [
  'at',
  'timeZone',
  'keepDaily',
  'keepWeekly',
  'keepMonthly',
  'keepYearly',
  'keepRemoved',
  'onPeers',
  'trialStart',
] as const

/** The flags that choose among the data of a backup with volumes. */
export const dataFlags = ['hostFolders', 'exclude', 'allowLive'] as const

/** All flags that change the policy, except --every. */
export const settingFlags = [...scheduleOnlyFlags, ...dataFlags, 'keep', 'seal', 'volumes', 'passphraseFile'] as const

/** Throws SHOAL_BAD_ARGUMENT if a flag is given that only a backup with volumes takes. */
export function refuseDataFlags(flags: PolicyFlags): void {
  const keys = [...dataFlags, 'trialStart', 'dryRun'] as const
  const [argument] = givenFlags(flags, keys).filter((name) => !name.startsWith('--no-'))
  if (argument !== undefined) throw badArgument.make({ argument, expected: '--volumes as well' })
}

type Change = { readonly [name: string]: string | number | boolean }

const asFields = (change: Change): PolicyFields =>
  Object.fromEntries(Object.entries(change).map(([name, value]) => [name, String(value)]))

/** The fields of the flags that need no question and no look at the cluster. */
function plainChange(flags: PolicyFlags, stored: PolicyFields | undefined): Change {
  const typed = {
    at: flags.at,
    'time-zone': flags.timeZone,
    'keep-daily': flags.keepDaily,
    'keep-weekly': flags.keepWeekly,
    'keep-monthly': flags.keepMonthly,
    'keep-yearly': flags.keepYearly,
    'keep-removed': flags.keepRemoved,
  }
  // An unset variable in a script must not remove a field.
  const [blank] = Object.entries(typed).find(([, value]) => value === '') ?? []
  if (blank !== undefined) throw badArgument.make({ argument: `--${blank}`, expected: 'a value' })
  const goesByZone = Object.entries(typed).some(([name, value]) => name !== 'keep-removed' && typeof value === 'string')
  const ownZone = goesByZone && stored?.['time-zone'] === undefined
  const change = {
    every: flags.every === undefined ? undefined : compatibleEvery(flags.every),
    keep: flags.keep === undefined && stored !== undefined ? undefined : keepIn(flags.keep),
    ...typed,
    'time-zone': flags.timeZone ?? (ownZone ? Intl.DateTimeFormat().resolvedOptions().timeZone : undefined),
    volumes: flags.volumes,
    // A project cannot start without its data.
    [trialStartField]: flags.trialStart === false || flags.volumes === false ? false : undefined,
    passphrase: flags.seal === false ? false : undefined,
  }
  const given = Object.entries(change).flatMap(([name, value]) => (value === undefined ? [] : [{ name, value }]))
  return Object.fromEntries(given.map(({ name, value }) => [name, value === false ? '' : value]))
}

/** The location that was named. If it is the stored one, what the environment lacks of its access stays as it is. */
async function placeChange(context: CliContext, target: string, stored: PolicyFields = {}): Promise<Change> {
  const isSame = target === stored['to']
  const { environment: own } = context
  const server = isSame ? serverFields.map((name) => [name, own[name] || stored[name]]) : []
  const environment = { ...own, ...Object.fromEntries(server) }
  const place = await placeFields({ ...context, environment }, target).catch((error: unknown) => {
    if (isSame && noBucketAccess.is(error)) return undefined
    throw error
  })
  return place ?? {}
}

/** Throws SHOAL_SCHEDULE_NEEDS_PEERS: a folder of this machine is not one of the nodes. */
function checkOnPeers(context: CliContext, flags: PolicyFlags, target: string): void {
  if (isRemote(context, flags) && !isBucket(target) && flags.onPeers !== true)
    throw scheduleNeedsPeers.make({ folder: resolve(target) })
}

/** The fields of the selection that differ from the stored ones. */
async function selectionChange(context: CliContext, flags: PolicyFlags, stored: PolicyFields = {}): Promise<Change> {
  const before = selectionFields(selectionIn(stored))
  const isNew = stored['volumes'] !== 'true'
  if (!isNew && givenFlags(flags, [...dataFlags, 'dryRun']).length === 0) return {}
  const after = selectionFields(selectionIn(await selectData(context, flags, selectionIn(stored))))
  const names = Object.keys({ ...before, ...after }).filter((name) => before[name] !== after[name])
  return Object.fromEntries(names.map((name) => [name, after[name] ?? '']))
}

async function passphraseChange(flags: PolicyFlags, isSealed: boolean): Promise<Change> {
  if (flags.seal === false) return {}
  const isAsked = isSealed ? flags.seal === true && process.stdin.isTTY : (flags.seal ?? flags.volumes)
  const passphrase = (await passphraseInFile(flags)) ?? (isAsked === true ? await askPassphrase(true) : undefined)
  if (passphrase === undefined) return {}
  checkPassphrase(passphrase)
  return { passphrase }
}

/** A daemon of 0.3.0 replaces the whole policy, and knows fewer fields. Throws SHOAL_CLUSTER_TOO_OLD. */
async function checkOlderDaemon(context: CliContext, flags: PolicyFlags, change: Change): Promise<void> {
  const newer = newerFlagIn(asFields(change))
  if (newer !== undefined) throw clusterTooOld.make({ what: `backup ${newer}` })
  const { backup } = await askDaemon(context, flags, controlRoutes.status.request())
  if (backup === undefined) return
  if (backup.volumes !== undefined && flags.volumes === undefined)
    throw clusterTooOld.make({ what: 'way to change one setting: repeat all flags of the schedule, with --volumes' })
  context.err('This node runs an older Shoal, which resets the settings whose flags are left out.')
}

/** The policy, or `older` from a daemon that cannot tell. */
function policyIfKnown(context: CliContext, flags: TargetFlags): Promise<PolicyView | 'older' | undefined> {
  return askDaemon(context, flags, controlRoutes.backupPolicy.request()).then(
    ({ policy }) => policy,
    (error: unknown) => {
      if (requestRefused.is(error) && error.details.code === unknownRouteCode) return 'older'
      throw error
    },
  )
}

/** Sets the fields that the flags name, and waits for a backup. A new policy without a target saves to this folder. */
export async function setPolicy(context: CliContext, flags: PolicyFlags, target?: string): Promise<number> {
  if (flags.every === 'never') {
    if (flags.dryRun === true) throw badArgument.make({ argument: '--every never', expected: 'no --dry-run' })
    await askDaemon(context, flags, controlRoutes.unscheduleBackups.request())
    context.out('Scheduled backups are stopped. Existing backups are kept.')
    return 0
  }
  // Mistakes in the flags are reported without a cluster.
  plainChange(flags, undefined)
  if (target !== undefined) checkOnPeers(context, flags, target)
  const known = await policyIfKnown(context, flags)
  const { fields: stored, isSealed = false, held = [], status } = (known === 'older' ? undefined : known) ?? {}
  const plain = plainChange(flags, stored)
  if (known === 'older') await checkOlderDaemon(context, flags, plain)
  const withVolumes = flags.volumes ?? stored?.['volumes'] === 'true'
  if (!withVolumes && (stored === undefined || flags.dryRun !== true)) refuseDataFlags(flags)
  if (withVolumes && flags.seal === false)
    throw badArgument.make({ argument: '--no-seal', expected: '--no-volumes too' })
  const location = target ?? (stored === undefined ? '.' : undefined)
  if (location !== undefined) checkOnPeers(context, flags, location)
  const change = {
    ...(location === undefined ? {} : await placeChange(context, location, stored)),
    ...plain,
    ...(withVolumes ? await selectionChange(context, flags, stored) : {}),
    ...(await trialStartFields(context, flags)),
  }
  const after = changedPolicy(stored ?? {}, asFields(change))
  scheduleIn({ ...after, passphrase: 'the daemon checks it' })
  if (stored !== undefined) {
    const sources = mayNarrow(stored, after) ? await sourcesOf(context, flags, selectionIn(stored)) : []
    for (const note of changeNotes(stored, after, sources, held)) context.err(note)
  }
  const summary = `${contentsText(after)} to ${after['to']} ${timesText(after)}, and keep ${retentionText(after)}`
  if (flags.dryRun === true) {
    context.out(`The nodes would save ${summary}.`)
    return 0
  }
  const sealing = await passphraseChange(flags, isSealed)
  const all = Object.entries({ ...change, ...sealing })
  const fields = Object.fromEntries(stored === undefined ? all.filter(([, value]) => value !== '') : all)
  await askDaemon(context, flags, controlRoutes.scheduleBackups.request({ body: { fields } }))
  context.out(`The nodes save ${summary}. ${stored === undefined ? 'The first one' : 'A backup'} is made now.`)
  const { exclude } = selectionIn(after)
  if (withVolumes && exclude.length > 0) context.out(`They leave out ${exclude.join(', ')}.`)
  if (after['AWS_SESSION_TOKEN'] !== undefined)
    context.err(
      'These credentials are temporary, and backups will fail when they expire. ' +
        'Set the schedule again with permanent ones.',
    )
  await awaitFirstBackup(context, flags, after, status)
  if (!('passphrase' in sealing) && (!isSealed || flags.seal === false))
    context.out('Only this cluster can decrypt its Secrets. To survive the loss of all nodes, add --seal')
  return 0
}

const changingFlags = [...settingFlags, 'every', 'to'] as const

/** `shoal backups policy`. */
export const policyVerb = defineVerb({
  usage: 'backups policy',
  summary: 'show the policy of scheduled backups, or change some of its settings',
  details: 'Settings whose flags are left out stay as they are. A change makes a backup at once.',
  changes: (flags) => givenFlags(flags, changingFlags).length > 0,
  flags: [
    ['--to <location>', 'save to this folder or bucket; a bucket gets the credentials of your environment'],
    ...policyFlags,
    jsonFlag,
    ...targetFlags,
  ],
  examples: [
    'shoal backups policy',
    'shoal backups policy --every 1d --at 03:30 --time-zone Europe/Berlin',
    'shoal backups policy --keep 4 --keep-daily 7 --keep-weekly 4 --keep-monthly 12',
    'shoal backups policy --no-host-folders --dry-run',
  ],
  run: async (context, _args, flags) => {
    const policy = await readPolicy(context, flags)
    const [changing] = givenFlags(flags, changingFlags)
    if (changing !== undefined && flags.json === true)
      throw badArgument.make({ argument: `${changing} --json`, expected: 'only one of the two' })
    if (flags.to === '') throw badArgument.make({ argument: '--to', expected: 'a folder or bucket' })
    if (policy === undefined && (flags.to === undefined || flags.every === undefined)) throw noPolicy.make({})
    if (policy === undefined || changing !== undefined) return setPolicy(context, flags, flags.to)
    for (const line of flags.json === true ? [JSON.stringify(policy, null, 2)] : policyLines(policy)) context.out(line)
    return 0
  },
})
