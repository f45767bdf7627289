// `shoal volume delete`: deletes claims with their data, with the user's own permissions, unless a Pod uses one.
import type { Client } from '../../../client/client.ts'
import { ifNotFound, ifOutOfReach } from '../../../client/errors.ts'
import { persistentVolumeClaims, persistentVolumes, pods } from '../../../client/resource-types.ts'
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../../objects/pods/lifecycle.ts'
import { claimKeysOf } from '../../../objects/volumes/claims.ts'
import { importedFolderOf } from '../../../objects/volumes/imported.ts'
import { confirmed, type YesFlag, yesFlag } from '../../confirming.ts'
import { badArgument, notReady } from '../../errors.ts'
import { type ClientCall, usingClient } from '../../kube-client.ts'
import { pollUntil } from '../../polling.ts'
import { clusterFlags } from '../../remote/flags.ts'
import { defineVerb } from '../../verb.ts'
import { checkClaim } from '../replacing/following.ts'
import { volumeInUse } from './errors.ts'

const waiting = { everyMs: 200, timeoutMs: 60_000 }

interface Doomed {
  /** `namespace/name`. */
  readonly key: string
  readonly claim: PersistentVolumeClaim
  /** They have ended, and still keep the claim from being deleted. */
  readonly endedPods: readonly Pod[]
  readonly volume: PersistentVolume | undefined
}

const namesOf = (some: readonly Pod[]): readonly string[] => some.map(({ metadata }) => metadata.name ?? '')

/** Throws SHOAL_BAD_ARGUMENT and SHOAL_VOLUME_STILL_USED. */
async function examine(client: Client, key: string): Promise<Doomed> {
  checkClaim(key)
  const [namespace = '', name = ''] = key.split('/')
  const claim = await client.resource(persistentVolumeClaims).get(name, namespace).catch(ifNotFound(undefined))
  if (claim === undefined)
    throw badArgument.make({ argument: key, expected: 'a volume that `shoal volume list` shows' })
  const users = (await client.resource(pods).list({ namespace })).items.filter((pod) => claimKeysOf(pod).includes(key))
  const running = users.filter((pod) => !isPodTerminal(pod))
  if (running.length > 0) throw volumeInUse.make({ claim: key, pods: namesOf(running) })
  const volumeName = claim.spec?.volumeName ?? ''
  // A project's own users may not read PersistentVolumes.
  const volume =
    volumeName === ''
      ? undefined
      : await client.resource(persistentVolumes).get(volumeName).catch(ifOutOfReach(undefined))
  return { key, claim, endedPods: users, volume }
}

function fateOf(volume: PersistentVolume | undefined): string {
  const imported = volume && importedFolderOf(volume)
  if (imported !== undefined) return `Its data stays in ${imported.path} on ${imported.node}, until you remove it.`
  return volume?.spec?.persistentVolumeReclaimPolicy === 'Retain'
    ? `Its data stays in the PersistentVolume ${volume.metadata.name}, whose reclaim policy is Retain.`
    : '`shoal undo` can restore its data only while the disk has space to keep it.'
}

function linesOf({ key, volume, endedPods }: Doomed): readonly string[] {
  const ended = `These containers have ended, and are deleted with it: ${namesOf(endedPods).join(', ')}`
  return [`${key} will be deleted. ${fateOf(volume)}`, ...(endedPods.length === 0 ? [] : [ended])]
}

/** Resolves when the claim is gone. A uid keeps an object that was created meanwhile from being deleted instead. */
async function remove(client: Client, { key, claim, endedPods }: Doomed): Promise<void> {
  const { name = '', namespace, uid } = claim.metadata
  const claims = client.resource(persistentVolumeClaims)
  await claims.delete(name, namespace, { uid }).catch(ifNotFound(undefined))
  for (const { metadata } of endedPods) {
    await client
      .resource(pods)
      .delete(metadata.name ?? '', namespace, { uid: metadata.uid })
      .catch(ifNotFound(undefined))
  }
  const isGone = async (): Promise<boolean> =>
    (await claims.get(name, namespace).catch(ifNotFound(undefined)))?.metadata.uid !== uid
  if (await pollUntil(isGone, waiting)) return
  const hint = `\`shoal why pvc/${name} -n ${namespace}\` says what it waits for`
  throw notReady.make({ what: `${key} was not deleted`, seconds: waiting.timeoutMs / 1000, hint })
}

/** Examines all claims, asks, and deletes them. Returns the exit status. */
export async function deleteVolumes(call: ClientCall<readonly string[], YesFlag>): Promise<number> {
  const { context, client, args, flags } = call
  const doomed = await Promise.all([...new Set(args)].map((key) => examine(client, key)))
  for (const line of doomed.flatMap(linesOf)) context.out(line)
  if (!(await confirmed(flags, 'volume delete', 'delete'))) {
    context.out('Nothing was done.')
    return 1
  }
  for (const { key, claim } of doomed) {
    // A Pod may have started while the user was asked.
    await remove(client, { ...(await examine(client, key)), claim })
    context.out(`${key} is deleted.`)
  }
  return 0
}

/** The command. */
export const volumeDeleteVerb = defineVerb({
  usage: 'volume delete <volume...>',
  summary: 'delete volumes that no container uses, with their data',
  details: 'If a service still mounts the volume, the next `shoal deploy` creates an empty one.',
  changes: true,
  neverGuesses: true,
  flags: [yesFlag, ...clusterFlags],
  examples: ['shoal volume delete shop/old-uploads'],
  run: usingClient((call) => deleteVolumes(call)),
})
