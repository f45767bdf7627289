// The tokens of personal kubeconfigs. The state has a record of each, with the digest of its secret and its end; to
// delete the record takes the token back. The records are no objects of the API: neither undo nor a restore can bring
// one back, and no key of the cluster signs them.
import { createHash, randomBytes } from 'node:crypto'
import type { Write } from '../../../protocol/message/transaction.ts'
import { authenticated, credentialFact, type User } from '../../identity/users.ts'
import { kubeconfigFact, kubeconfigGroup } from '../../objects/team/settings.ts'
import type { Storage } from '../storage.ts'
import { kubeconfigsMost } from './limits.ts'

const prefix = '/shoal/kubeconfigs/'

/** What is known of one. Times are milliseconds since 1970. */
export interface KubeconfigRecord {
  readonly id: string
  readonly user: string
  readonly groups: readonly string[]
  /** Who made it. */
  readonly by: string
  readonly madeMs: number
  readonly expiresMs: number
  /** SHA-256 of the whole token. */
  readonly digest: string
}

const digestOf = (token: string): string => createHash('sha256').update(token).digest('hex')

function recordOf(bytes: Uint8Array): KubeconfigRecord {
  const record: KubeconfigRecord = JSON.parse(new TextDecoder().decode(bytes))
  return record
}

/** All that the state has, also those that have expired. */
export const storedKubeconfigs = (store: Pick<Storage['store'], 'range'>): readonly KubeconfigRecord[] =>
  store.range(prefix).items.map(({ value }) => recordOf(value))

/** Whether a token has the form of these. */
export const isPersonalToken = (token: string): boolean => token.startsWith('shoal.')

/** Whom the record stands for. */
export function personOf({ id, user, groups }: KubeconfigRecord): User {
  return authenticated({
    name: user,
    groups: [...groups, kubeconfigGroup(id)],
    extra: { [credentialFact]: [`KUBECONFIG=${id}`], [kubeconfigFact]: [id] },
  })
}

export class Kubeconfigs {
  readonly #storage: Pick<Storage, 'store' | 'commit'>

  constructor(storage: Pick<Storage, 'store' | 'commit'>) {
    this.#storage = storage
  }

  /** All that this peer knows, also those that have expired. */
  all(): readonly KubeconfigRecord[] {
    return storedKubeconfigs(this.#storage.store)
  }

  byId(id: string): KubeconfigRecord | undefined {
    const stored = this.#storage.store.get(prefix + id)
    return stored === undefined ? undefined : recordOf(stored.value)
  }

  byToken(token: string): KubeconfigRecord | undefined {
    const record = this.byId(token.split('.')[1] ?? '')
    return record?.digest === digestOf(token) ? record : undefined
  }

  /**
   * Makes a token and forgets those that have expired; undefined if the cluster has too many. Throws the API's refusals
   * without a quorum.
   */
  async add(
    wanted: Omit<KubeconfigRecord, 'id' | 'digest'>,
  ): Promise<{ readonly record: KubeconfigRecord; readonly token: string } | undefined> {
    const { true: expired = [], false: valid = [] } = Object.groupBy(this.all(), ({ expiresMs }) =>
      String(expiresMs <= wanted.madeMs),
    )
    if (valid.length >= kubeconfigsMost) return undefined
    const id = randomBytes(6).toString('hex')
    const token = `shoal.${id}.${randomBytes(32).toString('base64url')}`
    const record = { ...wanted, id, digest: digestOf(token) }
    const put: Write = {
      kind: 'put',
      key: prefix + id,
      value: new TextEncoder().encode(JSON.stringify(record)),
      terminating: false,
    }
    const forgotten = expired.slice(0, 100).map((one): Write => ({ kind: 'delete', key: prefix + one.id }))
    await this.#storage.commit({ conditions: [], writes: [put, ...forgotten] })
    return { record, token }
  }

  /** Takes one back; answers whether there was one. Throws the API's refusals without a quorum. */
  async remove(id: string): Promise<boolean> {
    const key = prefix + id
    const result = await this.#storage.commit({
      conditions: [{ kind: 'present', key, live: false }],
      writes: [{ kind: 'delete', key }],
    })
    return result.kind === 'applied'
  }
}
