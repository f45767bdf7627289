// The custom resources of k3s and of the programs that often come with it, and what takes their place. Shoal stores
// them once their definitions are installed, but only their own controllers act on them. Pure.

/** Kinds that one program acts on. */
export interface ForeignKinds {
  readonly groups: readonly string[]
  /** Those that people ask about, in lower case. */
  readonly kinds: readonly string[]
  readonly controller: string
  /** Fits the names of its images. */
  readonly image: RegExp
  readonly instead: string
}

const traefikImage = /(^|[/-])traefik([:@]|$)/

/** Fits the names of a proxy's images, by the `spec.controller` of its IngressClass. */
export const proxyImages: ReadonlyMap<string, RegExp> = new Map([
  ['traefik.io/ingress-controller', traefikImage],
  ['k8s.io/ingress-nginx', /ingress-nginx|nginx-ingress/],
])

const all: readonly ForeignKinds[] = [
  {
    groups: ['traefik.io', 'traefik.containo.us'],
    kinds: ['ingressroute', 'ingressroutetcp', 'ingressrouteudp', 'middleware', 'middlewaretcp', 'traefikservice'],
    controller: 'Traefik',
    image: traefikImage,
    instead:
      'Replace an IngressRoute with an Ingress or HTTPRoute, one for TCP or UDP with a TCPRoute, UDPRoute or ' +
      'LoadBalancer Service, and a Middleware with Ingress annotations. Or install Traefik',
  },
  {
    groups: ['helm.cattle.io'],
    kinds: ['helmchart', 'helmchartconfig'],
    controller: "k3s's Helm controller",
    image: /rancher\/helm-controller/,
    instead: 'Install the chart with `helm upgrade --install`, with valuesContent as its values file',
  },
  {
    groups: ['k3s.cattle.io'],
    kinds: ['addon'],
    controller: 'k3s',
    image: /rancher\/k3s/,
    instead: 'Apply the manifests of an Addon with `kubectl apply`, and replace etcd snapshots with `shoal backup`',
  },
  {
    groups: ['metallb.io'],
    kinds: ['ipaddresspool', 'l2advertisement'],
    controller: 'MetalLB',
    image: /metallb[/-]controller/,
    instead: 'Create an AddressPool with the same name and addresses. Shoal announces them by ARP and NDP, not by BGP',
  },
]

/** Those of an API group. */
export const foreignGroup = (group: string): ForeignKinds | undefined =>
  all.find(({ groups }) => groups.includes(group))

/** Those that a word means, as kubectl takes it: `IngressRoute`, `helmcharts.helm.cattle.io`. */
export function foreignKindNamed(word: string): ForeignKinds | undefined {
  const [name = ''] = word.toLowerCase().split('.')
  return all.find(({ kinds }) => kinds.some((kind) => name === kind || name === `${kind}s`))
}

/** What an object of such a kind no longer protects, if it can protect routes that do not name it. */
export function lostProtectionText(kind: string, name: string): string | undefined {
  const open = 'Protect them with Ingress annotations, or they are open (docs/ingress.md#annotations).'
  if (kind === 'IngressRoute')
    return `Its middlewares and TLS options do not protect Ingresses and HTTPRoutes of the same host. ${open}`
  if (kind === 'TLSOption' && name === 'default')
    return 'Its clientAuth does not protect Ingresses and HTTPRoutes. Require client certificates at a Gateway instead.'
  if (kind.startsWith('HelmChart') && name === 'traefik')
    return `Middlewares and TLS options of Traefik's entry points do not protect Ingresses and HTTPRoutes. ${open}`
  return undefined
}

/** What people are told of such a kind. */
export const foreignKindText = ({ controller, instead }: ForeignKinds): string =>
  `Only ${controller} acts on this kind, and Shoal does not include it. ${instead} (docs/from-k3s.md).`
