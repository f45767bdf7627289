// Secrets lie encrypted in the state, so also in logs, snapshots and gossip: their bytes are encrypted under the data key on
// the way to agreement and decrypted for the API's reads, between the API server and what it is handed. Keys, revisions and
// all other objects pass as they are. AES-256-GCM with the object's key as associated data, so that values cannot be swapped.
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import type { Transaction, TransactionResult, Write } from '../../../protocol/message/transaction.ts'
import type { AgreedState } from '../../base/agreed-state.ts'
import { secretKeyOf } from '../../identity/secret-keys.ts'
import { shownState } from '../../store/shown-state.ts'
import type { StateReader, StoredValue } from '../../store/types.ts'
import { secretUnreadable } from '../errors.ts'

/** Everything under this is encrypted. */
export const secretsPrefix = '/registry/core/secrets/'

/** First byte of an encrypted value; what follows is nonce, ciphertext and tag. */
const format = 1
const nonceBytes = 12
const tagBytes = 16

/** Secrets that are encrypted anew before others get their turn. */
const anewAtATime = 100
const anewTimeoutMs = 5_000

/** The data key; undefined until the state with this peer's copy of it is here. */
type DataKey = () => Buffer | undefined

/** Agreement that encrypts the Secrets of what it is given. */
export function concealing(agreed: AgreedState<Transaction, TransactionResult>, dataKey: DataKey): AgreedState<Transaction, TransactionResult> {
  const conceal = (write: Write): Write =>
    write.kind === 'put' && write.key.startsWith(secretsPrefix) ? { ...write, value: encrypt(write.key, write.value, dataKey()) } : write
  return {
    commit: async ({ conditions, writes }, timeoutMs, signal) => agreed.commit({ conditions, writes: writes.map(conceal) }, timeoutMs, signal),
    barrier: (timeoutMs, signal) => agreed.barrier(timeoutMs, signal),
    quorum: () => agreed.quorum(),
    quorumLoss: () => agreed.quorumLoss(),
  }
}

/** A row of the past as it was written; undefined for a Secret that none of the keys opens any more. */
export function revealed(stored: StoredValue, dataKey: DataKey, earlier: DataKey): StoredValue | undefined {
  if (!stored.key.startsWith(secretsPrefix)) return stored
  const plain = [dataKey(), earlier()].flatMap((key) => (key === undefined ? [] : openSealed(stored.key, stored.value, key) ?? []))[0]
  return plain === undefined ? undefined : { ...stored, value: plain }
}

/** The same row with a Secret under the present data key; unchanged if it is that already, or cannot be opened. */
export function sealedAnew(stored: StoredValue, dataKey: DataKey, earlier: DataKey): StoredValue {
  const [present, before] = [dataKey(), earlier()]
  if (!stored.key.startsWith(secretsPrefix) || present === undefined || before === undefined || openSealed(stored.key, stored.value, present) !== undefined) return stored
  const plain = openSealed(stored.key, stored.value, before)
  return plain === undefined ? stored : { ...stored, value: encrypt(stored.key, plain, present) }
}

/**
 * Reads that show Secrets as they were written, also under the key before the present one. Readers share what was decrypted, until the
 * collector finds that none has it any more: kept for good, it would be a second copy of all Secrets.
 */
export function revealing(store: StateReader, dataKey: DataKey, earlier: DataKey = () => undefined): StateReader {
  const shown = new WeakMap<StoredValue, WeakRef<StoredValue>>()
  const see = (stored: StoredValue): StoredValue => {
    if (!stored.key.startsWith(secretsPrefix)) return stored
    let plain = shown.get(stored)?.deref()
    if (plain === undefined) {
      plain = { ...stored, value: decrypt(stored.key, stored.value, dataKey(), earlier()) }
      shown.set(stored, new WeakRef(plain))
    }
    return plain
  }
  return shownState(store, { touches: touchesSecrets, see, hides: false })
}

const touchesSecrets = (prefix: string): boolean => prefix.startsWith(secretsPrefix) || secretsPrefix.startsWith(prefix)

function encrypt(key: string, value: Uint8Array, dataKey: Buffer | undefined): Uint8Array {
  if (dataKey === undefined) throw secretUnreadable.make({ key, why: 'this node has no data key yet' })
  const nonce = randomBytes(nonceBytes)
  const cipher = createCipheriv('aes-256-gcm', secretKeyOf(dataKey), nonce).setAAD(Buffer.from(key))
  return Buffer.concat([Uint8Array.of(format), nonce, cipher.update(value), cipher.final(), cipher.getAuthTag()])
}

function decrypt(key: string, value: Uint8Array, dataKey: Buffer | undefined, earlier: Buffer | undefined): Uint8Array {
  if (dataKey === undefined) throw secretUnreadable.make({ key, why: 'this node has no data key yet' })
  if (!isSealed(value)) throw secretUnreadable.make({ key, why: 'its encryption format is not supported by this version' })
  const plain = open(key, value, dataKey) ?? (earlier === undefined ? undefined : open(key, value, earlier))
  if (plain === undefined) throw secretUnreadable.make({ key, why: 'it does not match the data key' })
  return plain
}

const isSealed = (value: Uint8Array): boolean => value[0] === format && value.length >= 1 + nonceBytes + tagBytes

/** A Secret's own bytes, or undefined if it is damaged or under another key. */
export const openSealed = (key: string, value: Uint8Array, dataKey: Buffer): Uint8Array | undefined => (isSealed(value) ? open(key, value, dataKey) : undefined)

/** Undefined under another key, and if it is damaged: the algorithm does not tell these apart. */
function open(key: string, value: Uint8Array, dataKey: Buffer): Uint8Array | undefined {
  const decipher = createDecipheriv('aes-256-gcm', secretKeyOf(dataKey), value.subarray(1, 1 + nonceBytes), { authTagLength: tagBytes }).setAAD(Buffer.from(key))
  decipher.setAuthTag(value.subarray(-tagBytes))
  const plain = decipher.update(value.subarray(1 + nonceBytes, -tagBytes))
  try {
    return Buffer.concat([plain, decipher.final()])
  } catch {
    return undefined
  }
}

/**
 * Encrypts the Secrets anew that are under the key before the present one, some at a time; answers whether none was left. One that opens
 * under neither is damaged: it stays as it is, and `damaged` hears of it once the others are done.
 */
export async function encryptAnew(
  store: StateReader, agreed: AgreedState<Transaction, TransactionResult>, dataKey: DataKey, earlier: DataKey, damaged: (keys: readonly string[]) => void = () => undefined,
): Promise<boolean> {
  const present = dataKey()
  const before = earlier()
  if (present === undefined) return false
  const due = store.range(secretsPrefix).items.filter(({ key, value }) => openSealed(key, value, present) === undefined)
  // Without the key before nobody here can tell what is damaged.
  if (before === undefined) return due.length === 0
  const whole = due.flatMap((stored) => {
    const plain = openSealed(stored.key, stored.value, before)
    return plain === undefined ? [] : [{ ...stored, plain }]
  }).slice(0, anewAtATime)
  const concealed = concealing(agreed, dataKey)
  for (const { key, plain, revision, terminating } of whole) {
    // Whoever changes it meanwhile encrypts it under the present key.
    await concealed.commit({ conditions: [{ kind: 'version', key, version: revision }], writes: [{ kind: 'put', key, value: plain, terminating }] }, anewTimeoutMs)
  }
  if (whole.length === 0 && due.length > 0) damaged(due.map(({ key }) => key))
  return whole.length === 0
}
