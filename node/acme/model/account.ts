// The cluster's account at a certificate authority, as three objects in kube-system: a Secret with what people want, a
// Secret with the key, and a ConfigMap with how it stands. People write the first, the peer that orders writes the
// other two. Pure.
import type { ConfigMap, Secret } from '../../objects/generated/core-v1.ts'
import { shortHash } from '../../objects/pods/fnv.ts'
import { dataOf, textIn } from './secret-data.ts'

/**
 * Where the account and the records of certificates lie: out of reach of those who only have a namespace of their own.
 */
export const acmeNamespace = 'kube-system'
/**
 * The Secret with the settings, and the ConfigMap with the status. The cluster has an account if that Secret is there.
 */
export const accountName = 'shoal-acme'
/** The Secret with the account's key. */
export const accountKeyName = 'shoal-acme-key'
/** In that Secret: the thumbprint of the key in use (RFC 7638), which is no secret. */
export const thumbprintKey = 'thumbprint'

/** The authority that is asked unless the settings name another. */
export const letsEncrypt = 'https://acme-v02.api.letsencrypt.org/directory'

/** What people say of the account. Texts that are not given are empty. */
export interface AccountSettings {
  readonly directory: string
  readonly email: string
  /** The address of the terms that were agreed to, or `true` for whichever the authority has. */
  readonly agreedTerms: string
  /** PEM of those who signed the authority's own HTTPS certificate, if the system does not know them. */
  readonly ca: string
  /** The authority's name for a kind of certificate, such as `shortlived`. */
  readonly profile: string
  /** External account binding (RFC 8555, 7.3.4). */
  readonly eabKeyId: string
  readonly eabHmacKey: string
  /** Asked where a name leads, in place of the peer's own servers. */
  readonly dnsServers: readonly string[]
  /** Addresses or names that lead to the cluster, though it cannot reach itself by them. */
  readonly publicAddresses: readonly string[]
  /** When somebody last asked to try again at once. */
  readonly retry: string
}

/** The settings in their Secret. */
export function readSettings(secret: Secret): AccountSettings {
  const text = (key: string): string => textIn(secret, key).trim()
  const list = (key: string): readonly string[] =>
    text(key)
      .split(/[\s,]+/)
      .filter((one) => one !== '')
  return {
    directory: text('directory') || letsEncrypt,
    email: text('email'),
    agreedTerms: text('agreed-terms'),
    ca: text('ca.crt'),
    profile: text('profile'),
    eabKeyId: text('eab-key-id'),
    eabHmacKey: text('eab-hmac-key'),
    dnsServers: list('dns-servers'),
    publicAddresses: list('public-addresses'),
    retry: text('retry'),
  }
}

/** The Secret that holds these settings. */
export function settingsSecret(settings: AccountSettings): Secret {
  const data = dataOf({
    directory: settings.directory,
    email: settings.email,
    'agreed-terms': settings.agreedTerms,
    'ca.crt': settings.ca,
    profile: settings.profile,
    'eab-key-id': settings.eabKeyId,
    'eab-hmac-key': settings.eabHmacKey,
    'dns-servers': settings.dnsServers.join(','),
    'public-addresses': settings.publicAddresses.join(','),
    retry: settings.retry,
  })
  return { metadata: { namespace: acmeNamespace, name: accountName }, data }
}

/**
 * Changes when the settings do. It says which of them a status is about, and tells nothing of the key of an external
 * account.
 */
export const revisionOf = (settings: AccountSettings): string => shortHash(JSON.stringify(settings))

/** What stands in the way of an account or a certificate. Times are those of RFC 3339. */
export interface Problem {
  /** One word, as events have it. */
  readonly reason: string
  /** Cause and remedy, for people. */
  readonly message: string
  readonly since: string
  /** The name that it is about; absent if it is about all. */
  readonly host?: string | undefined
  /** Before this time the authority is not asked again. */
  readonly retryAt?: string | undefined
  /** The time that the authority itself has named, which nobody can cut short. */
  readonly retryAfter?: string | undefined
  /** That time holds for every order of the account. */
  readonly isOfAccount?: boolean | undefined
}

/** The reason of an account that waits for somebody to agree to the terms. */
export const termsNotAgreed = 'TermsNotAgreed'

/** How the account stands. It can be used if it has a `url` and no `problem`. */
export interface AccountStatus {
  /** Of the settings that this is about. */
  readonly revision: string
  readonly directory: string
  /** The address of the authority's terms of service, if it has any. */
  readonly terms?: string | undefined
  /** The account's address at the authority. */
  readonly url?: string | undefined
  /** Of the key that this account has. */
  readonly thumbprint?: string | undefined
  readonly problem?: Problem | undefined
  /** How often in a row the authority was asked in vain. */
  readonly failures?: number | undefined
  /** The last answer to an order by which the authority has had the whole account wait. It may be over. */
  readonly pause?: Problem | undefined
}

/** The JSON object under a key of a ConfigMap; undefined if there is none, or somebody has spoilt it. */
export function objectIn<T extends object>(configMap: ConfigMap | undefined, key: string): Partial<T> | undefined {
  try {
    const value: Partial<T> | null = JSON.parse(configMap?.data?.[key] ?? 'null')
    return typeof value === 'object' && value !== null ? value : undefined
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

/** The status in the ConfigMap `accountName`. */
export function readAccountStatus(configMap: ConfigMap | undefined): AccountStatus | undefined {
  const { revision, directory, ...rest } = objectIn<AccountStatus>(configMap, 'status') ?? {}
  return revision === undefined || directory === undefined ? undefined : { revision, directory, ...rest }
}

/** On what the peer that orders keeps in kube-system: `account` or `certificate`. */
export const acmeLabel = 'shoal.dev/acme'

/** The ConfigMap that holds this status. */
export const statusConfigMap = (status: AccountStatus): ConfigMap => ({
  metadata: { namespace: acmeNamespace, name: accountName, labels: { [acmeLabel]: 'account' } },
  data: { status: JSON.stringify(status, null, 2) },
})
