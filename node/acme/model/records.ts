// How each wanted certificate stands: what was issued, what is being ordered, what stands in the way and until when. A
// record is a ConfigMap in kube-system, so it outlasts the peer that orders, the Ingress and its namespace, and tenants
// cannot reset its waits. Pure.
import type { ConfigMap } from '../../objects/generated/core-v1.ts'
import type { Challenge } from '../../public-dns/model/status.ts'
import { accountName, acmeLabel, acmeNamespace, objectIn, type Problem, readAccountStatus } from './account.ts'
import { nameOf } from './own-secrets.ts'

/** The certificate that the Secret holds. Times are those of RFC 3339. */
export interface IssuedCertificate {
  /** As renewal information names it (RFC 9773, 4.1). */
  readonly id: string
  readonly hosts: readonly string[]
  /** Of the authority that issued it. */
  readonly directory: string
  readonly notBefore: string
  readonly notAfter: string
  readonly renewAt: string
  /** When the authority is next asked whether `renewAt` still holds; absent before the first time. */
  readonly askAt?: string | undefined
}

/** An order that the authority has taken. Whichever peer runs the controllers goes on with it. */
export interface PendingOrder {
  readonly url: string
  readonly hosts: readonly string[]
  readonly since: string
  /** Those of the hosts that are proved by DNS-01; absent if there are none. */
  readonly dnsHosts?: readonly string[] | undefined
  /** The TXT records that they need; absent until the authority has been asked. */
  readonly challenges?: readonly Challenge[] | undefined
  /** The authority has been told to try the challenges. */
  readonly isAnswered: boolean
  /** When it is looked at next. */
  readonly pollAt: string
}

/** All that is known of one Secret's certificate. */
export interface CertificateRecord {
  readonly namespace: string
  readonly secret: string
  /** All that are wanted, also those that cannot be had. Empty if nobody wants the Secret any more. */
  readonly hosts: readonly string[]
  /** The address of the account and the revision of its settings under which this was written. */
  readonly account: string
  readonly revision: string
  readonly issued?: IssuedCertificate | undefined
  readonly order?: PendingOrder | undefined
  readonly problems: readonly Problem[]
  /** How often in a row the authority has been asked in vain, by host; under `*` what concerned no single one. */
  readonly failures: { readonly [host: string]: number }
  /** The certificates that were issued of late, and until when each counts against another for the same names. */
  readonly history: readonly { readonly hosts: readonly string[]; readonly until: string }[]
}

/** The name of the record of a Secret; a namespace has no dots. */
export const recordName = (namespace: string, secret: string): string => nameOf(accountName, `${namespace}.${secret}`)

/** The record in a ConfigMap; undefined if it holds none. */
export function readRecord(configMap: ConfigMap | undefined): CertificateRecord | undefined {
  if (configMap?.metadata.namespace !== acmeNamespace || configMap.metadata.labels?.[acmeLabel] !== 'certificate')
    return undefined
  const { namespace, secret, ...rest } = objectIn<CertificateRecord>(configMap, 'record') ?? {}
  if (namespace === undefined || secret === undefined) return undefined
  return { namespace, secret, hosts: [], account: '', revision: '', problems: [], failures: {}, history: [], ...rest }
}

/** The ConfigMap that holds a record. */
export const recordConfigMap = (record: CertificateRecord): ConfigMap => ({
  metadata: {
    namespace: acmeNamespace,
    name: recordName(record.namespace, record.secret),
    labels: { [acmeLabel]: 'certificate' },
  },
  data: { record: JSON.stringify(record, null, 2) },
})

/** How the certificate of one host stands, for people. */
export interface HostCertificate {
  readonly host: string
  readonly namespace: string
  readonly secret: string
  /** `valid` may come with a problem: then its renewal fails. */
  readonly state: 'valid' | 'expired' | 'ordering' | 'blocked'
  readonly notAfter: string | undefined
  readonly renewAt: string | undefined
  readonly problem: Problem | undefined
}

/** Every host that Shoal orders for, out of the ConfigMaps of kube-system that have the label `acmeLabel`. */
export function hostCertificates(configMaps: readonly ConfigMap[], nowMs: number): readonly HostCertificate[] {
  const ofAccount = readAccountStatus(configMaps.find(({ metadata }) => metadata.name === accountName))?.problem
  const records = configMaps.flatMap((configMap) => readRecord(configMap) ?? [])
  return records.flatMap(({ namespace, secret, hosts, issued, problems }) =>
    hosts.map((host): HostCertificate => {
      const problem =
        ofAccount ?? problems.find((one) => one.host === host) ?? problems.find((one) => one.host === undefined)
      if (issued?.hosts.includes(host) !== true) {
        return {
          host,
          namespace,
          secret,
          state: problem === undefined ? 'ordering' : 'blocked',
          notAfter: undefined,
          renewAt: undefined,
          problem,
        }
      }
      const { notAfter, renewAt } = issued
      return {
        host,
        namespace,
        secret,
        state: Date.parse(notAfter) > nowMs ? 'valid' : 'expired',
        notAfter,
        renewAt,
        problem,
      }
    }),
  )
}

/** A problem as people read it: with the time of the next try, if it has one. */
export const problemText = ({ message, retryAt }: Problem): string =>
  retryAt === undefined ? message : `${message} The next try is at ${retryAt}.`

/** The DNS-01 challenges of the pending order in a record; none for any other ConfigMap. */
export const challengesIn = (configMap: ConfigMap): readonly Challenge[] =>
  readRecord(configMap)?.order?.challenges ?? []
