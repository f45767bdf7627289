// Quotas of a namespace, as part of the write that would use them up. What is there is counted on this peer's copy; the write's conditions
// (quota-ledger.ts) make it count again if others may have taken its room meanwhile, on whichever peers they are. So no quota is ever passed,
// and what is deleted is free at once. Source: Kubernetes documentation, "Resource Quotas"; messages are those of the reference.
import type { Write } from '../../../protocol/message/transaction.ts'
import { objectIn, stringIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { formatQuantity, quantity } from '../../objects/quantity.ts'
import type { Quantity } from '../../objects/quantity.ts'
import { type Footprint, usedOf } from '../../objects/footprints.ts'
import { isClaimCounted, isCounted, unstated, type Usage, usageOf } from '../../objects/quota.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import type { Call } from '../call.ts'
import { commitGuarded, type Guard } from './committing.ts'
import { countWithDevices } from './device-quota.ts'
import { quotaCounts } from './quota-counts.ts'
import { isQuota, ledgerEntry, type LedgerEntry, mayLeaveTickets, noteOf, type Taking } from './quota-ledger.ts'
import { quotaTriesAtOnce } from '../limits.ts'
import { allObjects, metadataText } from '../rest.ts'
import type { Rest } from '../rest.ts'
import { forbidden } from '../status.ts'

/** An object that is to be written, and what it replaces. */
export interface Claim {
  readonly definition: ResourceDefinition
  readonly namespace: string
  readonly object: JsonObject
  readonly old: JsonObject | undefined
}

/** Another write took of the namespace's quotas after this one had counted. */
class Overtaken extends Error {}

function hasQuotas(rest: Rest, namespace: string): boolean {
  const [first] = namespace === '' ? [] : allObjects(rest, '', 'resourcequotas', namespace)
  return first !== undefined
}

/** Throws 403 if the object does not fit. What is refused on an old copy is counted again on a fresh one: something may have been deleted elsewhere. */
export async function checkQuotas(rest: Rest, claim: Claim): Promise<void> {
  if (hasQuotas(rest, claim.namespace)) await freshIfRefused(rest, () => takingOf(rest, claim))
}

/** Commits as commitGuarded does, if the object fits at the moment at which it is written. Throws 403 if it does not. */
export async function commitWithinQuotas(rest: Rest, claim: Claim, guards: readonly Guard[], writes: readonly Write[], call: Call): Promise<number | 'again'> {
  const { storage } = rest
  const { namespace } = claim
  if (!hasQuotas(rest, namespace)) return commitGuarded(storage, guards, writes, call)
  const count = () => freshIfRefused(rest, () => {
    const taking = takingOf(rest, claim)
    return taking === undefined ? undefined : { ...ledgerEntry(rest, namespace, taking), isAlone: taking.isAlone }
  })
  const commit = async (entry: LedgerEntry | undefined): Promise<number | 'again' | 'overtaken'> => {
    const more = entry?.conditions.map((condition) => ({ condition, refused: () => new Overtaken() })) ?? []
    try {
      return await commitGuarded(storage, [...guards, ...more], [...writes, ...entry?.writes ?? []], call)
    } catch (error) {
      if (!(error instanceof Overtaken)) throw error
      call.signal().throwIfAborted()
      return 'overtaken'
    }
  }
  for (let tries = 0; tries < quotaTriesAtOnce; tries++) {
    const entry = await count()
    if (entry !== undefined && (entry.isAlone || !mayLeaveTickets(rest))) break
    const outcome = await commit(entry)
    if (outcome !== 'overtaken') return outcome
  }
  // Writes of this peer would only make each other count again, so they take turns.
  return storage.inOrder(noteOf(namespace), async () => {
    // Whoever loses a race has lost it to a write that got through, so only the end of the request ends the tries.
    for (;;) {
      const outcome = await commit(await count())
      if (outcome !== 'overtaken') return outcome
    }
  })
}

async function freshIfRefused<T>(rest: Rest, count: () => T): Promise<T> {
  try {
    return count()
  } catch {
    await rest.storage.freshForWrite()
    return count()
  }
}

/** What the write takes; undefined if it is nothing that a quota limits. Throws 403. */
function takingOf(rest: Rest, { definition, namespace, object, old }: Claim): Taking | undefined {
  const quotas = [...allObjects(rest, '', 'resourcequotas', namespace)]
  const { group, resource } = definition
  const whole = difference(usageOf(group, resource, object), new Map())
  const added = old === undefined ? whole : difference(whole, usageOf(group, resource, old))
  const isPod = group === '' && resource === 'pods'
  const isClaim = group === '' && resource === 'persistentvolumeclaims'
  let counts: ReadonlyMap<Footprint, number> | undefined
  const room = new Map<string, bigint>()
  let isAlone = isQuota(definition)
  for (const quota of quotas) {
    const hard = objectIn(quota, 'spec', 'hard')
    const isInScope = (one: JsonObject): boolean => (isPod ? isCounted(quota, one) : !isClaim || isClaimCounted(quota, one))
    if (!isInScope(object)) continue
    if (isPod && old === undefined) requireStated(definition, object, quota)
    // A change can bring a Pod or a claim into a quota's scope.
    const own = old !== undefined && !isInScope(old) ? whole : added
    const withDevices = countWithDevices(rest, definition, namespace, quota, own)
    const more = withDevices?.more ?? own
    const names = [...more.keys()].filter((name) => hard[name] !== undefined)
    if (names.length === 0) continue
    counts ??= quotaCounts(rest.storage, definition, namespace)
    const used = withDevices?.used ?? usedOf(quota, counts)
    isAlone ||= withDevices !== undefined
    for (const name of names) {
      const left = quantity(String(hard[name])).nanos - plus(used.get(name), more.get(name)).nanos
      if (left <= (room.get(name) ?? left)) room.set(name, left)
    }
    const over = names.filter((name) => (room.get(name) ?? 0n) < 0n).sort()
    if (over.length === 0) continue
    const list = (amount: (name: string) => string): string => over.map((name) => `${name}=${amount(name)}`).join(',')
    const text = (usage: Usage) => (name: string): string => formatQuantity(plus(usage.get(name), undefined))
    throw forbidden(definition, metadataText(object, 'name'), `exceeded quota: ${stringIn(quota, 'metadata', 'name')}, requested: ${list(text(more))}, used: ${list(text(used))}, limited: ${list((name) => String(hard[name]))}`)
  }
  if (room.size === 0 && !isAlone) return undefined
  const limited = [...whole].filter(([name]) => quotas.some((quota) => objectIn(quota, 'spec', 'hard')[name] !== undefined))
  return { amounts: new Map(limited.map(([name, { nanos }]) => [name, nanos])), room, isAlone }
}

const plus = (a: Quantity | undefined, b: Quantity | undefined): Quantity => ({ nanos: (a?.nanos ?? 0n) + (b?.nanos ?? 0n), format: a?.format ?? b?.format ?? 'DecimalSI' })

/** What is used more than before. */
function difference(after: Usage, before: Usage): Usage {
  return new Map([...after].flatMap(([name, amount]) => {
    const nanos = amount.nanos - (before.get(name)?.nanos ?? 0n)
    return nanos > 0n ? [[name, { ...amount, nanos }]] : []
  }))
}

function requireStated(definition: ResourceDefinition, pod: JsonObject, quota: JsonObject): void {
  const missing = unstated(quota, pod)
  if (missing.size === 0) return
  throw forbidden(definition, metadataText(pod, 'name'), `failed quota: ${stringIn(quota, 'metadata', 'name')}: must specify ${[...missing].map(([name, containers]) => `${name} for: ${containers.join(',')}`).join('; ')}`)
}
