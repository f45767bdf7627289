// How the certificate of a host stands, and what is in its way. Of those that Shoal orders, the records of
// node/acme/model tell it; all others are read in their Secrets. Pure.
import { accountName, acmeLabel, acmeNamespace } from '../acme/model/account.ts'
import { defaultSecretName } from '../acme/model/own-secrets.ts'
import { hostCertificates, problemText } from '../acme/model/records.ts'
import type { HostCertificate } from '../acme/model/records.ts'
import { textIn } from '../acme/model/secret-data.ts'
import { whyLeftAlone } from '../acme/model/wanted.ts'
import { hasTopic } from '../base/findings/event-topics.ts'
import { about, broken, note, waiting } from '../base/findings/finding.ts'
import type { Event, Secret } from '../objects/generated/core-v1.ts'
import type { Cause } from './answer.ts'
import { kinds } from './kinds.ts'
import type { Item } from './kinds.ts'
import { expiringShare } from './limits.ts'
import { dayText, listed } from './words.ts'
import { ifThere, oncePerWorld } from './world.ts'
import type { World } from './world.ts'
import { readCertificate } from './x509.ts'

/** A host of an Ingress or a Gateway. */
export interface TlsHost {
  readonly owner: Item
  readonly host: string
  /** The Secret that the owner names for it, if any. */
  readonly secret?: { readonly namespace: string; readonly name: string } | undefined
}

export interface Certificate {
  /** `none`: nobody has asked for one. `passthrough`: the Pods have it. `unknown`: it is hidden. */
  readonly state: HostCertificate['state'] | 'none' | 'passthrough' | 'unknown'
  readonly causes: readonly Cause[]
  readonly issuer?: string | undefined
  readonly notAfterMs?: number | undefined
  /** Only of those that Shoal renews. */
  readonly renewAtMs?: number | undefined
}

/** What helps where no certificate is ordered. */
export const accountRemedy = '`shoal acme setup --email ADDRESS` turns on automatic certificates.'

/** The site still works, but somebody has to act before it stops. */
const expiring = (what: string, remedy: string): Cause =>
  about('certificate', note('certificate-expiring', what, remedy))

/** What is ordered, by namespace and host; undefined if that is hidden. */
const ordersIn = oncePerWorld((world) => {
  const records = world.marked(kinds.configMaps, acmeNamespace, acmeLabel)
  if (records === undefined) return undefined
  const hosts = new Map(hostCertificates(records, world.nowMs).map((one) => [`${one.namespace}/${one.host}`, one]))
  return { hosts, hasAccount: records.some(({ metadata }) => metadata.name === accountName) }
})

/** A host that can never have a certificate, and for which its owner names none, is meant to be served by HTTP. */
const lackOf = ({ secret }: TlsHost, reason = ''): typeof broken =>
  secret === undefined && ['WildcardHost', 'NameNotPublic'].includes(reason) ? note : broken

function ordered(
  { host, namespace, secret, state, notAfter, renewAt, problem }: HostCertificate,
  wanted: TlsHost,
  world: World,
): Certificate {
  const remedy = problem === undefined ? '' : problemText(problem)
  if (state === 'ordering')
    return { state, causes: [waiting('certificate-pending', `The certificate for ${host} is being ordered`)] }
  if (state === 'blocked')
    return {
      state,
      causes: [lackOf(wanted, problem?.reason)('certificate-missing', `There is no certificate for ${host}`, remedy)],
    }
  const notAfterMs = Date.parse(notAfter ?? '')
  const issuer = readCertificate(textIn(ifThere(world.tlsSecret(namespace, secret)), 'tls.crt'))?.issuer
  const facts = { state, issuer, notAfterMs, renewAtMs: Date.parse(renewAt ?? '') }
  if (state === 'expired')
    return {
      ...facts,
      causes: [broken('certificate-expired', `The certificate for ${host} expired on ${dayText(notAfterMs)}`, remedy)],
    }
  return {
    ...facts,
    causes:
      problem === undefined
        ? []
        : [expiring(`The certificate for ${host} is not being renewed, and expires on ${dayText(notAfterMs)}`, remedy)],
  }
}

/** Whether a name in a certificate, or in the `tls` of an Ingress, stands for the host. */
export const standsFor = (name: string, host: string): boolean => name === host || name === host.replace(/^[^.]+/, '*')

function held(secret: Secret, host: string, nowMs: number): Certificate {
  const { name, namespace } = secret.metadata
  const remedy = `Replace it: kubectl create secret tls ${name} -n ${namespace} --cert FILE --key FILE --dry-run=client -o yaml | kubectl apply -f -`
  const facts = readCertificate(textIn(secret, 'tls.crt'))
  if (facts === undefined || !textIn(secret, 'tls.key').includes('PRIVATE KEY-----')) {
    return {
      state: 'blocked',
      causes: [
        broken(
          'certificate-invalid',
          `The Secret ${name} has no PEM certificate and key under tls.crt and tls.key`,
          remedy,
        ),
      ],
    }
  }
  const { hosts, issuer, notBeforeMs, notAfterMs } = facts
  const which = `The certificate in the Secret ${name}`
  const stands = (state: Certificate['state'], ...causes: readonly Cause[]): Certificate => ({
    state,
    issuer,
    notAfterMs,
    causes,
  })
  if (host !== '' && !hosts.some((one) => standsFor(one, host)))
    return stands(
      'blocked',
      broken('certificate-invalid', `${which} is for ${listed(hosts) || 'no DNS name'}, not for ${host}`, remedy),
    )
  if (notAfterMs <= nowMs)
    return stands('expired', broken('certificate-expired', `${which} expired on ${dayText(notAfterMs)}`, remedy))
  if (notBeforeMs > nowMs)
    return stands(
      'blocked',
      broken(
        'certificate-invalid',
        `${which} is not valid before ${new Date(notBeforeMs).toISOString()}`,
        'Check the clocks.',
      ),
    )
  const isExpiring = notAfterMs - nowMs < (notAfterMs - notBeforeMs) * expiringShare
  return isExpiring ? stands('valid', expiring(`${which} expires on ${dayText(notAfterMs)}`, remedy)) : stands('valid')
}

/** Who may not read the records is told the same by events. */
function toldByEvents({ owner, host }: TlsHost, world: World): Event | undefined {
  const last = world
    .eventsOf(owner, 'CertificateIssued')
    .findLast((event) => event.source?.component === 'acme' && hasTopic(event, host))
  return last?.type === 'Warning' ? last : undefined
}

function missingSecret({ owner, host }: TlsHost, name: string, hasAccount: boolean): Certificate {
  const what = `There is no certificate for ${host || 'its hosts'}: the Secret ${name} does not exist`
  const leftTo = whyLeftAlone(owner.metadata)
  if (hasAccount && leftTo === undefined && host !== '')
    return {
      state: 'ordering',
      causes: [waiting('certificate-pending', `The certificate for ${host} has not been ordered yet`)],
    }
  const byHand = 'Create it with `kubectl create secret tls`.'
  const remedy =
    leftTo === 'cert-manager'
      ? `Its annotations leave that to cert-manager: check that it is running. \`kubectl describe certificate ${name}\` says more.`
      : byHand
  return {
    state: 'blocked',
    causes: [broken('certificate-missing', what, leftTo === undefined ? `${accountRemedy} Or: ${byHand}` : remedy)],
  }
}

/** The certificate that is shown for a host. */
export function certificateOf(wanted: TlsHost, world: World): Certificate {
  const { owner, host, secret: named } = wanted
  const { namespace = '' } = owner.metadata
  if (whyLeftAlone(owner.metadata) === 'passthrough') return { state: 'passthrough', causes: [] }
  const orders = ordersIn(world)
  const order = orders?.hosts.get(`${namespace}/${host}`)
  if (order !== undefined) return ordered(order, wanted, world)
  if (named === undefined && host === '') return { state: 'none', causes: [] }
  const typed = world.tlsSecret(named?.namespace ?? namespace, named?.name ?? defaultSecretName(host))
  const secret = typed === 'missing' && named !== undefined ? world.secret(named.namespace, named.name) : typed
  if (typeof secret !== 'string') return held(secret, host, world.nowMs)
  const told = orders === undefined ? toldByEvents(wanted, world) : undefined
  if (told !== undefined)
    return {
      state: 'blocked',
      causes: [
        lackOf(wanted, told.reason)(
          'certificate-missing',
          `The certificate for ${host} cannot be issued`,
          told.message,
        ),
      ],
    }
  if (secret === 'hidden') return { state: 'unknown', causes: [] }
  return named === undefined
    ? { state: 'none', causes: [] }
    : missingSecret(wanted, named.name, orders?.hasAccount === true)
}
