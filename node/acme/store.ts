// The objects in which ACME keeps what it knows, read from the informers and written through the API. Every write names
// the version that it follows, so none is made on the strength of a copy that is behind.
import type { Informer } from '../client/informer.ts'
import { configMaps, secrets } from '../client/resource-types.ts'
import type { ApiObject } from '../client/types.ts'
import type { ControllerDeps } from '../controllers/controller.ts'
import { deleteObject } from '../controllers/writing.ts'
import { isEqual } from '../objects/access.ts'
import {
  accountKeyName,
  accountName,
  acmeLabel,
  acmeNamespace,
  readAccountStatus,
  readSettings,
  statusConfigMap,
} from './model/account.ts'
import type { AccountSettings, AccountStatus } from './model/account.ts'
import { type Issued, isOwnSecret, withCertificate } from './model/own-secrets.ts'
import { type CertificateRecord, readRecord, recordConfigMap, recordName } from './model/records.ts'
import { dataOf, textIn } from './model/secret-data.ts'
import type { ConfigMap, Secret } from '../objects/generated/core-v1.ts'
import { readDnsSettings } from '../public-dns/model/settings.ts'
import { dnsKey, readDnsStatus } from '../public-dns/model/status.ts'
import type { PublicDns } from './dns-challenge.ts'

/** A TLS Secret, by its names. */
export type SecretName = Pick<CertificateRecord, 'namespace' | 'secret'>

/** As informers and the controller's queue name the Secret. */
export const keyOfRecord = ({ namespace, secret }: SecretName): string => `${namespace}/${secret}`

const inSystem = (name: string): string => `${acmeNamespace}/${name}`
const placeOf = ({ namespace, secret }: SecretName): string => recordName(namespace, secret)

/** See the head of this file. */
export class AcmeStore {
  readonly secrets: Informer<Secret>
  readonly configMaps: Informer<ConfigMap>
  readonly #client: ControllerDeps['client']

  constructor({ client, informers }: Pick<ControllerDeps, 'client' | 'informers'>) {
    this.#client = client
    // Helm's releases are large, and hold no certificate.
    this.secrets = informers.of(secrets, 'type!=helm.sh/release.v1')
    this.configMaps = informers.of(configMaps)
  }

  /** Undefined if the cluster has no account. */
  settings(): AccountSettings | undefined {
    const secret = this.secrets.cache.get(inSystem(accountName))
    return secret === undefined ? undefined : readSettings(secret)
  }

  publicDns(): PublicDns {
    const settings = readDnsSettings(this.secrets.cache.get(dnsKey))
    return { settings, status: readDnsStatus(this.configMaps.cache.get(dnsKey)) }
  }

  status(): AccountStatus | undefined {
    return readAccountStatus(this.configMaps.cache.get(inSystem(accountName)))
  }

  /** Undefined takes it away. */
  async writeStatus(status: AccountStatus | undefined): Promise<void> {
    await this.#put(this.configMaps, accountName, status && statusConfigMap(status))
  }

  /** A value of the Secret with the account's keys; empty if it has none. */
  accountValue(name: string): string {
    return textIn(this.secrets.cache.get(inSystem(accountKeyName)), name)
  }

  /** Adds values to that Secret. */
  async writeAccountValues(values: { readonly [name: string]: string }): Promise<void> {
    const data = { ...this.secrets.cache.get(inSystem(accountKeyName))?.data, ...dataOf(values) }
    await this.#put(this.secrets, accountKeyName, {
      metadata: { namespace: acmeNamespace, name: accountKeyName, labels: { [acmeLabel]: 'account' } },
      data,
    })
  }

  records(): readonly CertificateRecord[] {
    return this.configMaps.cache.list().flatMap((configMap) => readRecord(configMap) ?? [])
  }

  record(of: SecretName): CertificateRecord | undefined {
    return readRecord(this.configMaps.cache.get(inSystem(placeOf(of))))
  }

  /** Undefined takes it away. */
  async writeRecord(of: SecretName, record: CertificateRecord | undefined): Promise<void> {
    await this.#put(this.configMaps, placeOf(of), record && recordConfigMap(record))
  }

  /** The key of the certificate that is being ordered; empty if there is none. */
  orderKey(of: SecretName): string {
    return textIn(this.secrets.cache.get(inSystem(placeOf(of))), 'tls.key')
  }

  /** Undefined takes it away. */
  async writeOrderKey(of: SecretName, key: string | undefined): Promise<void> {
    const metadata = { namespace: acmeNamespace, name: placeOf(of), labels: { [acmeLabel]: 'certificate' } }
    await this.#put(
      this.secrets,
      metadata.name,
      key === undefined ? undefined : { metadata, data: dataOf({ 'tls.key': key }) },
    )
  }

  /** The TLS Secret, if it is there and Shoal's. */
  ownSecret(of: SecretName): Secret | undefined {
    const present = this.secrets.cache.get(keyOfRecord(of))
    return present !== undefined && isOwnSecret(present) ? present : undefined
  }

  /** Rejects with AlreadyExists or Conflict if the Secret has become somebody else's. */
  async writeCertificate(of: SecretName, issued: Issued): Promise<void> {
    const present = this.ownSecret(of)
    const next = withCertificate(present ?? { metadata: { namespace: of.namespace, name: of.secret } }, issued)
    const api = this.#client.resource(secrets)
    this.secrets.assume(await (present === undefined ? api.create(next) : api.update(next)))
  }

  /** Deletes the TLS Secret if it is Shoal's. */
  async deleteCertificate(of: SecretName): Promise<void> {
    const present = this.ownSecret(of)
    if (present !== undefined)
      await deleteObject(this.#client, this.secrets, present, { resourceVersion: present.metadata.resourceVersion })
  }

  async #put<T extends ApiObject & Pick<ConfigMap, 'data'>>(
    informer: Informer<T>,
    name: string,
    wanted: T | undefined,
  ): Promise<void> {
    const present = informer.cache.get(inSystem(name))
    const api = this.#client.resource(informer.type)
    if (wanted === undefined) {
      if (present !== undefined) await deleteObject(this.#client, informer, present)
    } else if (present === undefined) informer.assume(await api.create(wanted))
    else if (!isEqual(present.data, wanted.data)) informer.assume(await api.update({ ...present, data: wanted.data }))
  }
}
