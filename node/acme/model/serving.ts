// What ACME adds to the table of a proxy: the challenges that it answers, and the certificates that no Ingress names.
// Pure.
import type { AcmeServing, AcmeWorld, DefaultCertificate } from '../../ingress/model/acme.ts'
import type { Secret } from '../../objects/generated/core-v1.ts'
import { accountKeyName, accountName, acmeNamespace, thumbprintKey } from './account.ts'
import { hostsIn } from './own-secrets.ts'
import { textIn } from './secret-data.ts'
import { hasOwnSecrets, wantedCertificates } from './wanted.ts'

type Pair = Pick<DefaultCertificate, 'certificate' | 'key'>

/** Objects do not change, so each Secret is decoded once, and not for each table. */
const pairs = new WeakMap<Secret, Pair>()

function pairIn(secret: Secret): Pair {
  return pairs.getOrInsertComputed(secret, () => ({
    certificate: textIn(secret, 'tls.crt'),
    key: textIn(secret, 'tls.key'),
  }))
}

/**
 * What the proxy does for ACME now. It changes with Ingresses, Gateways, claims, and the Secrets that `world.secret` is
 * asked for.
 */
export function acmeServing(world: AcmeWorld): AcmeServing {
  const hasAccount = world.secret(`${acmeNamespace}/${accountName}`) !== undefined
  const all = hasAccount || hasOwnSecrets(world) ? [...wantedCertificates(world)] : []
  const wanted = all.map(([key, one]) => ({ ...one, held: world.secret(key) }))
  const ordered = hasAccount ? wanted.flatMap((one) => one.hosts) : []
  const secured = new Set(wanted.flatMap((one) => hostsIn(one.held).filter((host) => one.hosts.includes(host))))
  const certificates = wanted.flatMap(({ isDefault, held, namespace, secret, wishers, hosts, refused }) => {
    // A wildcard keeps the certificate that it has when the DNS provider is removed.
    const kept = refused.filter(({ reason }) => reason === 'WildcardHost').map(({ host }) => host)
    const own = [...hosts, ...kept]
    if (!isDefault || held === undefined || own.length === 0) return []
    const ingress = `${namespace}/${wishers[0]?.metadata.name ?? ''}`
    return [{ hosts: own, ingress, secret, ...pairIn(held) }]
  })
  const thumbprint = textIn(world.secret(`${acmeNamespace}/${accountKeyName}`), thumbprintKey)
  const challenges = hasAccount && thumbprint !== '' ? { thumbprint, hosts: new Set(ordered) } : undefined
  return { challenges, certificates, secured, pending: new Set(ordered.filter((host) => !secured.has(host))) }
}
