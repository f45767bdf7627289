// Host names as people write them, and as an Ingress takes them. Pure.
import { domainToASCII } from 'node:url'
import { plainAddress } from '../../../objects/address-ranges.ts'
import { dnsSubdomain, wildcardSubdomain } from '../../../objects/names.ts'

/** A host as an Ingress wants it; empty if it is none. People paste URLs. */
export function plainHost(written: string): string {
  const bare = written
    .trim()
    .replace(/^https?:\/\//i, '')
    .replace(/\.?\/?$/, '')
  return /[/:?#]/.test(bare) ? '' : domainToASCII(bare)
}

/** The plain host, if an Ingress can serve it. */
export function hostNameOf(written: string): string | undefined {
  const host = plainHost(written)
  const isName = (host.startsWith('*.') ? wildcardSubdomain(host) : dnsSubdomain(host)).length === 0
  return isName && plainAddress(host) === undefined ? host : undefined
}
