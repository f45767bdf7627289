// What this peer does to speak for the cluster: a kubeconfig signed by its authority, the address at which any peer's API
// answers, and the way to each node's kubelet. Who holds the authority's key is the peer's matter.
import { X509Certificate } from 'node:crypto'
import { checkServerIdentity } from 'node:tls'
import type { KubeletEndpoint } from '../apiserver/kubelets/kubelet-connection.ts'
import type { CredentialRecords } from '../apiserver/team/credential-records.ts'
import { keyOf } from '../client/object-cache.ts'
import type { Informer } from '../client/informer.ts'
import type { Clock } from '../base/clock.ts'
import { createPrivateKeyPem } from '../identity/ca.ts'
import type { KeyedCertificate } from '../identity/ca.ts'
import { createCsr, validity } from '../identity/certificates.ts'
import { rootCommandId } from '../identity/credentials.ts'
import { apiBalancer } from '../objects/api-services.ts'
import type { Node, Service } from '../objects/generated/core-v1.ts'
import { internalAddress } from '../objects/node-address.ts'
import { apiServerName } from '../objects/services/fixed-addresses.ts'
import type { Peer } from '../peer/peer.ts'
import { notAMember } from './errors.ts'
import { kubeconfig } from './kubeconfig.ts'

const renewedBeforeEndMs = 86_400_000
const balancerKey = `${apiBalancer.namespace}/${apiBalancer.name}`

export interface ClusterAccessDeps {
  readonly peer: Peer
  readonly clock: Clock
  readonly kubeletPort: number
}

/** Who asks for an admin kubeconfig, and for what. */
export interface KubeconfigWish {
  /** The ID of the caller's credential. Root on a node has none. */
  readonly through?: string | undefined
  readonly records?: Pick<CredentialRecords, 'noteCertificate'>
  /** The address that the caller has asked for, if any. */
  readonly server?: string | undefined
  readonly renew?: boolean
  readonly transient?: boolean
}

/** The ID that the certificate names. Only root gets one that is not listed. */
function idFor({ through, renew, transient }: KubeconfigWish): string | undefined {
  if (through === undefined) return transient ? rootCommandId : undefined
  return renew ? through : undefined
}

/** Whether the certificate is good for the host of the URL. */
function covers(certificate: string, url: string): boolean {
  const host = URL.parse(url)?.hostname.replaceAll(/^\[|\]$/g, '') ?? ''
  return checkServerIdentity(host, new X509Certificate(certificate).toLegacyObject()) === undefined
}

export class ClusterAccess {
  readonly #deps: ClusterAccessDeps
  #nodes: Informer<Node> | undefined
  #services: Informer<Service> | undefined
  #frontProxy: Promise<KeyedCertificate | undefined> | undefined

  constructor(deps: ClusterAccessDeps) {
    this.#deps = deps
  }

  /** Where Nodes and Services are read from. */
  follow(nodes: Informer<Node>, services: Informer<Service>): void {
    this.#nodes = nodes
    this.#services = services
    const { renewal } = this.#deps.peer
    services.onChange(({ object }) => {
      if (keyOf(object) === balancerKey) void renewal.look()
    })
  }

  #sharedAddresses(): readonly string[] {
    return (this.#services?.cache.get(balancerKey)?.status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => ip ?? [])
  }

  /** `https://` address at which whichever peer lives answers as the API; undefined while no pool has given one. */
  sharedApi(): string | undefined {
    const [address] = this.#sharedAddresses()
    const port = this.#services?.cache.get(balancerKey)?.spec?.ports?.[0]?.port
    return address === undefined || port === undefined ? undefined : `https://${address}:${port}`
  }

  nodes(): readonly Node[] {
    return this.#nodes?.cache.list() ?? []
  }

  /** Where a node's kubelet is reached, and by which certificates. */
  endpoint(node: string): KubeletEndpoint | undefined {
    const found = this.#nodes?.cache.get(node)
    const host = internalAddress(found)
    if (host === undefined) return undefined
    const { authority, node: own } = this.#deps.peer.identity
    const port = found?.status?.daemonEndpoints?.kubeletEndpoint?.Port ?? this.#deps.kubeletPort
    return { host, port, ca: authority, serverName: node, certificate: own.certificate, privateKey: own.privateKey, clock: this.#deps.clock }
  }

  /** The same for the API of a full peer, which listens on `port` as this one does. */
  apiEndpoint(node: string, port: number): KubeletEndpoint | undefined {
    const kubelet = this.endpoint(node)
    return kubelet === undefined ? undefined : { ...kubelet, port }
  }

  /** By what this peer's API server is known to those that answer groups of the API for it. Throws SHOAL_NO_SIGNER. */
  async frontProxy(): Promise<KeyedCertificate> {
    const known = await this.#frontProxy
    const authority = new X509Certificate(this.#deps.peer.identity.authority)
    if (known !== undefined && new X509Certificate(known.certificate).verify(authority.publicKey) && validity(known.certificate).toMs - this.#deps.clock.wallMs() > renewedBeforeEndMs) return known
    const made = this.#makeFrontProxy()
    this.#frontProxy = made.catch(() => undefined)
    return made
  }

  async #makeFrontProxy(): Promise<KeyedCertificate> {
    const privateKey = createPrivateKeyPem()
    return { certificate: await this.#deps.peer.signing.frontProxy(await createCsr(privateKey)), privateKey }
  }

  /** A kubeconfig for an administrator, good for `server`. Throws SHOAL_NOT_A_MEMBER before the state is here, SHOAL_NO_SIGNER. */
  async adminKubeconfig(server: string, wish: KubeconfigWish = {}): Promise<string> {
    const { peer } = this.#deps
    const authority = peer.keys.authorities()
    if (authority === undefined) throw notAMember.make({ name: peer.identity.file.name })
    const privateKey = createPrivateKeyPem()
    const certificate = await peer.signing.administrator(await createCsr(privateKey), idFor(wish))
    await wish.records?.noteCertificate(certificate, wish.through)
    const { file, serving } = peer.identity
    const serverName = wish.server === undefined || covers(serving.certificate, server) ? undefined : apiServerName
    return kubeconfig({ cluster: file.cluster, server, serverName, authority, certificate, privateKey })
  }
}
