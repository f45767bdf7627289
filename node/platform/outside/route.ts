// How this process reaches a server outside the cluster, such as a bucket, a certificate authority or an OpenID
// provider: through the machine's proxy or directly, and whom it trusts. Traffic between peers, and to Pods and
// Services, does not come here.
import { lookup } from 'node:dns/promises'
import http from 'node:http'
import https from 'node:https'
import { isIP } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { getCACertificates } from 'node:tls'
import { keptAuthorities, keptProxyVariables } from './kept-settings.ts'
import { bareHost, liesIn, proxyFor, proxyVariables, speaksOfProxy, type Variables } from './proxy-settings.ts'

/** Behind a proxy, DNS may not answer for outside names at all. */
const lookupTimeoutMs = 1_000
/** A name is looked up once in this time, so that lookups which hang do not fill the thread pool. */
const lookupKeptMs = 60_000

const lookups = new Map<string, Promise<readonly string[]>>()

let clusterNetworks: () => readonly string[] = () => []

/**
 * Names the networks and addresses of the cluster's peers, Pods and Services. No request to one of them takes a proxy
 * from now on.
 */
export function keepDirect(networks: () => readonly string[]): void {
  clusterNetworks = networks
  // With NODE_USE_ENV_PROXY, Node's default agents would send calls of kubelets to the proxy.
  if (https.globalAgent.options.proxyEnv === undefined) return
  http.globalAgent = new http.Agent({
    ...https.globalAgent.options,
    protocol: 'http:',
    defaultPort: 80,
    proxyEnv: undefined,
  })
  https.globalAgent = new https.Agent({ ...https.globalAgent.options, proxyEnv: undefined })
}

/** None if the name is not known here; the proxy may know it. */
async function lookUp(host: string): Promise<readonly string[]> {
  const found = lookup(host, { all: true }).catch(() => [])
  const answers = await Promise.race([found, delay(lookupTimeoutMs, [], { ref: false })])
  setTimeout(() => lookups.delete(host), lookupKeptMs).unref()
  return answers.map(({ address }) => address)
}

function addressesOf(host: string): Promise<readonly string[]> {
  if (isIP(host) !== 0) return Promise.resolve([host])
  return lookups.getOrInsertComputed(host, () => lookUp(host))
}

const proxySettings = (): Variables => (speaksOfProxy(process.env) ? process.env : keptProxyVariables('/'))

/** The machine's proxy variables, for a program whose servers are not known in advance. */
export function machineProxyVariables(): Variables {
  const settings = proxySettings()
  const names = proxyVariables.flatMap((name) => [name, name.toLowerCase()])
  return Object.fromEntries(names.map((name) => [name, settings[name]]))
}

/** The proxy for a request; undefined if it goes directly. Throws SHOAL_BAD_PROXY. */
export async function proxyTo(url: URL): Promise<URL | undefined> {
  const proxy = proxyFor(url, proxySettings())
  if (proxy === undefined) return undefined
  const networks = clusterNetworks()
  if (networks.length === 0) return proxy
  const addresses = await addressesOf(bareHost(url))
  const isInCluster = addresses.some((address) => networks.some((network) => liesIn(address, network)))
  return isInCluster ? undefined : proxy
}

/**
 * PEM of the authorities that Node and the machine's administrator trust, those of SSL_CERT_FILE and
 * NODE_EXTRA_CA_CERTS among them.
 */
export function machineAuthorities(): string {
  const all = [...getCACertificates('default'), ...getCACertificates('system'), ...keptAuthorities('/')]
  return [...new Set(all)].join('\n')
}
