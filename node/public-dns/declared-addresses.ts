// Resolves the annotation by which an administrator gives a Node a public address that is not on its interfaces, as
// behind a cloud's NAT or a home router. Names and URLs are looked up in the background, and never delay a failover.
import { Resolver } from 'node:dns/promises'
import { isIP } from 'node:net'
import { isSpecial } from '../../protocol/paths/endpoints.ts'
import type { Node } from '../objects/generated/core-v1.ts'
import { withoutGuests } from '../objects/guest-nodes.ts'
import { placeOf } from '../objects/node-address.ts'
import { failureCode } from '../platform/failures.ts'
import { askOutside } from '../platform/outside/requests.ts'
import { lookupTimeoutMs } from './limits.ts'
import { publicAddressAnnotation } from './model/status.ts'
import type { DeclaredAddresses } from './node-plan.ts'
import { canonicalAddress } from './providers/spelling.ts'

/** No more of a response is read. */
const maxBodyLength = 100

/** The annotation's value; undefined if it declares no address. */
export function declarationOf(node: Node | undefined): string | undefined {
  const text = node?.metadata.annotations?.[publicAddressAnnotation]?.trim()
  return text === '' || text === 'none' ? undefined : text
}

function addressesIn(text: string): readonly string[] | undefined {
  const words = text.trim().split(/[\s,]+/)
  const areUsable = words.every((word) => isIP(word) !== 0 && !isSpecial(word))
  return areUsable ? words.map(canonicalAddress).toSorted() : undefined
}

async function fetchText(url: string): Promise<string> {
  const response = await askOutside(new URL(url), { signal: AbortSignal.timeout(lookupTimeoutMs) })
  let body = ''
  for await (const chunk of response.setEncoding('latin1')) {
    body += String(chunk)
    if (body.length > maxBodyLength) return ''
  }
  return response.statusCode === 200 ? body : ''
}

/** Only IPv4: the AAAA record of a dynamic name is usually the router's own. */
async function resolveName(name: string): Promise<string> {
  return (await new Resolver({ timeout: lookupTimeoutMs, tries: 1 }).resolve4(name)).join()
}

async function lookUp(text: string, isOneSite: boolean): Promise<DeclaredAddresses> {
  const isUrl = /^https?:\/\//.test(text)
  // The response is the address of whichever peer runs the controllers.
  if (isUrl && !isOneSite) return { failure: 'a URL works only if all nodes are in one site' }
  if (!isUrl && !/^([\w-]+\.)+[a-z][\w-]*\.?$/i.test(text)) return { failure: 'the annotation is invalid' }
  try {
    const addresses = addressesIn(await (isUrl ? fetchText(text) : resolveName(text)))
    return addresses === undefined ? { failure: 'the lookup returned no usable address' } : { addresses }
  } catch (error) {
    return { failure: `the lookup failed (${failureCode(error) ?? 'no response'})` }
  }
}

/** The results of the last lookups. */
export class AddressLookups {
  #results: ReadonlyMap<string, DeclaredAddresses> = new Map()

  /** Undefined if the Node declares no address. */
  of(node: Node): DeclaredAddresses | undefined {
    const text = declarationOf(node)
    if (text === undefined) return undefined
    const addresses = addressesIn(text)
    return addresses === undefined ? (this.#results.get(text) ?? {}) : { addresses }
  }

  /** Looks up all names and URLs. Returns whether there are any. */
  async refresh(allNodes: readonly Node[]): Promise<boolean> {
    const nodes = withoutGuests(allNodes)
    const isOneSite = new Set(nodes.flatMap((node) => placeOf(node).site ?? [])).size <= 1
    const texts = new Set(nodes.flatMap((node) => declarationOf(node) ?? []))
    const dynamic = [...texts].filter((text) => addressesIn(text) === undefined)
    const results = dynamic.map(async (text) => [text, await lookUp(text, isOneSite)] as const)
    this.#results = new Map(await Promise.all(results))
    return dynamic.length > 0
  }
}
