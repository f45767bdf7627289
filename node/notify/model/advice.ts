// Decides what the owner is advised to protect: data without backups, problems that would reach nobody, and credentials
// that are about to expire. Pure.
import { note } from '../../base/findings/finding.ts'
import type { Advice, DataBackup, ProjectBackups, Protection } from '../../base/findings/protection.ts'
import { someOf } from '../../base/many.ts'
import { stringIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { shortDuration } from '../../objects/times.ts'
import type { Delivery } from './history.ts'
import { faultOf, type Receiver } from './receivers.ts'

const expiryNoticeMs = 14 * 86_400_000

/** What advice is made from. */
export interface AdviceFacts {
  readonly nowMs: number
  readonly projects: readonly ProjectBackups[]
  readonly hasSchedule: boolean
  readonly receivers: readonly Receiver[]
  readonly deliveries: readonly Delivery[]
  /** The valid ones, as the API lists them. */
  readonly credentials: readonly JsonObject[]
  /** The data of `dismissalsMap`. */
  readonly dismissals: { readonly [id: string]: string }
}

const backupId = (namespace: string): string => `backup.${namespace}`

function backupRemedy(data: readonly DataBackup[], { projects, hasSchedule }: AdviceFacts): string {
  if (data.every(({ kind }) => kind === 'external'))
    return 'Shoal backs up only its own storage classes, so use the tools of that storage.'
  // There is one schedule for all projects.
  const hasFolders = projects.some((project) => project.data.some(({ kind }) => kind === 'folder'))
  const flags = hasFolders ? '--volumes --host-folders' : '--volumes'
  return hasSchedule
    ? `To add it to your backups: \`shoal backups policy ${flags}\``
    : `To back it up daily: \`shoal backup s3://BUCKET/FOLDER --every 1d ${flags}\``
}

function backupAdvice({ namespace, data }: ProjectBackups, facts: AdviceFacts): readonly Advice[] {
  const unprotected = data.filter(({ state }) => state === 'unprotected')
  if (unprotected.length === 0) return []
  const items = unprotected.map(({ name }) => name)
  const backup = unprotected.some(({ savedMs }) => savedMs !== undefined) ? 'recent backup' : 'backup'
  const cause = `${namespace} has data that is in no ${backup} (${someOf(items)})`
  return [{ ...note('no-backup', cause, backupRemedy(unprotected, facts)), id: backupId(namespace), namespace, items }]
}

function noReceiverAdvice({ receivers }: AdviceFacts): readonly Advice[] {
  // A ping only shows that the cluster is alive.
  if (receivers.some(({ type }) => type !== 'ping')) return []
  const found = note('no-receiver', 'No receiver is notified of problems', 'Add one with `shoal notify add URL`.')
  return [{ ...found, id: 'no-receiver', namespace: '', items: ['cluster'] }]
}

function receiverAdvice(receiver: Receiver, { deliveries, nowMs }: AdviceFacts): readonly Advice[] {
  const { id, name } = receiver
  const failed = deliveries.find((one) => one.receiver === id && one.failure !== '')
  if (failed === undefined && faultOf(receiver) === undefined) return []
  const sinceMs = failed?.atMs ?? receiver.createdMs
  const cause = `The receiver ${name} has been failing for ${shortDuration(Math.max(0, nowMs - sinceMs))}`
  const remedy = `\`shoal notify list\` shows why. Fix that, then run \`shoal notify test ${name}\`.`
  return [{ ...note('receiver-failing', cause, remedy), id: `receiver.${name}`, namespace: '', items: [`${sinceMs}`] }]
}

/** Whether its user has got a longer one since this one was last used. */
function isReplaced(credential: JsonObject, all: readonly JsonObject[]): boolean {
  const lastUsed = stringIn(credential, 'lastUsed')
  // Administrators share one user name, so the newer certificate may be somebody else's.
  if (credential['kind'] === 'admin' && lastUsed !== '') return false
  return all
    .filter((other) => other['user'] === credential['user'])
    .filter((other) => stringIn(other, 'expires') > stringIn(credential, 'expires'))
    .some((other) => stringIn(other, 'made') >= (lastUsed || stringIn(credential, 'made')))
}

function credentialAdvice(credential: JsonObject, { credentials, nowMs }: AdviceFacts): readonly Advice[] {
  const id = stringIn(credential, 'id')
  const expires = stringIn(credential, 'expires')
  const leftMs = Date.parse(expires) - nowMs
  if (leftMs > expiryNoticeMs || isReplaced(credential, credentials)) return []
  const cause = `The credential ${id} of ${stringIn(credential, 'user')} expires in ${shortDuration(leftMs)}`
  const command = credential['kind'] === 'admin' ? 'shoal kubeconfig' : 'shoal user add'
  const remedy = `If it is still needed, replace it with one from \`${command}\`.`
  return [{ ...note('credential-expiring', cause, remedy), id: `credential.${id}`, namespace: '', items: [expires] }]
}

/** The advice, and the backups. Unprotected data whose advice was dismissed counts as excluded. */
export function protectionOf(facts: AdviceFacts): Protection {
  const all = [
    ...facts.projects.flatMap((project) => backupAdvice(project, facts)),
    ...noReceiverAdvice(facts),
    ...facts.receivers.flatMap((receiver) => receiverAdvice(receiver, facts)),
    ...facts.credentials.flatMap((credential) => credentialAdvice(credential, facts)),
  ]
  const isDismissed = (id: string, item: string): boolean => facts.dismissals[id]?.split('\n').includes(item) === true
  const dismissed = all.filter(({ id, items }) => items.every((item) => isDismissed(id, item)))
  const projects = facts.projects.map((project) => {
    const data = project.data.map((one): DataBackup => {
      const isAccepted = one.state === 'unprotected' && isDismissed(backupId(project.namespace), one.name)
      return isAccepted ? { ...one, state: 'excluded' } : one
    })
    return { ...project, data }
  })
  return { projects, dismissed, advice: all.filter((one) => !dismissed.includes(one)) }
}
