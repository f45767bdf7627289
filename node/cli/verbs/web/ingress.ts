// shoal ingress: what holds for the proxy of all peers, and which annotations of the cluster's Ingresses it does not
// honour. The settings are annotations of the IngressClass `shoal`, so kubectl can write them as well.
import { type Client, createClient } from '../../../client/client.ts'
import { ifNotFound } from '../../../client/errors.ts'
import { httpTransport } from '../../../client/http-transport.ts'
import { keyOf } from '../../../client/object-cache.ts'
import { ingressClasses, ingresses, namespaces, secrets, services } from '../../../client/resource-types.ts'
import type { Ingress, IngressClass } from '../../../objects/generated/networking-v1.ts'
import type { DestinationWorld } from '../../../ingress/model/ingress/destinations.ts'
import { closedBackends } from '../../../ingress/model/ingress/faults.ts'
import { objectionsTo, objectionText, secretsOfAnnotations } from '../../../ingress/model/ingress/objections.ts'
import { patternFaults } from '../../../ingress/model/ingress/pattern-faults.ts'
import { hostsOf } from '../../../ingress/model/ingress/rules.ts'
import {
  proxyMistakes,
  proxyProtocolAnnotation,
  trustedProxies,
  trustedProxiesAnnotation,
} from '../../../ingress/model/ingress/trusted-proxies.ts'
import { addresses } from '../../../ingress/model/ingress/values.ts'
import { alsoServesAnnotation, isOwnIngress, ownIngressClass } from '../../../objects/services/ingress-class.ts'
import { badArgument } from '../../errors.ts'
import { transportOptionsOf, withClient } from '../../kube-client.ts'
import { type KubeconfigAccess, parseKubeconfig } from '../../kubeconfig.ts'
import { clusterFlags } from '../../remote/flags.ts'
import { table } from '../../table.ts'
import { defineVerb, type Flags } from '../../verb.ts'

const ingressFlags = [
  ['--also-serve <classes>', 'also serve Ingresses of these classes, such as nginx; `none` resets it'],
  [
    '--trusted-proxies <networks>',
    "a comma-separated list of load balancers that may report the client's address; `none` resets it",
  ],
  ['--proxy-protocol <on|off>', "read the client's address from the PROXY protocol instead of X-Forwarded-For"],
  ['--dry-run', 'show what would change, without changing it'],
  ...clusterFlags,
] as const
type IngressFlags = Flags<typeof ingressFlags>

/** What is not honoured of one Ingress. */
interface Finding {
  readonly title: string
  /** Sentences on what answers 503, and on what only has no effect. */
  readonly closing: readonly string[]
  readonly ignored: readonly string[]
}

async function findingOf(client: Client, ingress: Ingress, world: DestinationWorld): Promise<Finding> {
  const { classes } = world
  const { namespace = '', name = '' } = ingress.metadata
  const names = secretsOfAnnotations(ingress, classes)
  const found = await Promise.all(
    names.map((secret) => client.resource(secrets).get(secret, namespace).catch(ifNotFound(undefined))),
  )
  const objections = objectionsTo(ingress, { classes, secret: (secret) => found[names.indexOf(secret)] })
  const faults = [...closedBackends(ingress, world), ...(await patternFaults(ingress, classes))]
  return {
    title: `Ingress ${namespace}/${name} (${
      hostsOf(ingress)
        .filter((host) => host !== '')
        .join(', ') || 'every host'
    })`,
    closing: [
      ...objections.filter(({ closes }) => closes !== 'nothing').map(objectionText),
      ...faults.map(({ message }) => message),
    ],
    ignored: objections.filter(({ closes }) => closes === 'nothing').map(objectionText),
  }
}

async function findingsOf(client: Client, classes: readonly IngressClass[]): Promise<readonly Finding[]> {
  const { items } = await client.resource(ingresses).list()
  const byKey = new Map((await client.resource(services).list()).items.map((one) => [keyOf(one), one]))
  const byName = new Map((await client.resource(namespaces).list()).items.map((one) => [keyOf(one), one]))
  const world: DestinationWorld = { classes, service: (key) => byKey.get(key), namespace: (name) => byName.get(name) }
  const findings: Finding[] = []
  for (const ingress of items)
    if (isOwnIngress(ingress, classes)) findings.push(await findingOf(client, ingress, world))
  return findings
}

const linesOf = (title: string, texts: readonly string[]): readonly string[] =>
  texts.length === 0 ? [] : [title, ...texts.map((text) => `  ${text}`)]

/** The Ingresses with routes that answer 503, each with the reasons, in the cluster of a kubeconfig or its text. */
export async function closedRoutesAt(kubeconfig: string | KubeconfigAccess): Promise<readonly string[]> {
  const access = typeof kubeconfig === 'string' ? await parseKubeconfig(kubeconfig, 'of this machine') : kubeconfig
  const transport = httpTransport(transportOptionsOf(access))
  try {
    const client = createClient(transport)
    const { items: classes } = await client.resource(ingressClasses).list()
    return (await findingsOf(client, classes)).flatMap(({ title, closing }) => linesOf(title, closing))
  } finally {
    await transport.close()
  }
}

const annotationsOfFlags = [
  ['alsoServe', alsoServesAnnotation],
  ['trustedProxies', trustedProxiesAnnotation],
  ['proxyProtocol', proxyProtocolAnnotation],
] as const

/** The annotations that the flags set; null takes one away. */
function changesOf(flags: IngressFlags): { readonly [key: string]: string | null } {
  return Object.fromEntries(
    annotationsOfFlags.flatMap(([flag, key]) => {
      const value = flags[flag]
      return value !== undefined ? [[key, value === 'none' || value === 'off' || value === '' ? null : value]] : []
    }),
  )
}

/** The class as it will be. Throws if the API would refuse that. */
function changed(own: IngressClass, changes: ReturnType<typeof changesOf>): IngressClass {
  const all = Object.entries({ ...own.metadata.annotations, ...changes })
  const annotations = Object.fromEntries(all.flatMap(([key, value]) => (value === null ? [] : [[key, value] as const])))
  const [mistake] = proxyMistakes(ownIngressClass, (key) => annotations[key])
  if (mistake?.[0] === trustedProxiesAnnotation)
    throw badArgument.make({ argument: '--trusted-proxies', expected: addresses.expected })
  if (mistake !== undefined)
    throw badArgument.make({
      argument: '--proxy-protocol',
      expected: 'off, or on together with --trusted-proxies',
    })
  return { ...own, metadata: { ...own.metadata, annotations } }
}

function settingLines(own: IngressClass): readonly string[] {
  const { annotations = {} } = own.metadata
  return table([
    ['also serves', annotations[alsoServesAnnotation] ?? 'none'],
    ['trusted proxies', annotations[trustedProxiesAnnotation] ?? 'none'],
    ['PROXY protocol', trustedProxies([own])?.useProxyProtocol === true ? 'on' : 'off'],
  ])
}

export const ingressVerb = defineVerb({
  usage: 'ingress',
  summary: 'show or change the proxy settings for Ingresses and Gateways, and list unsupported annotations',
  changes: (flags) => Object.keys(changesOf(flags)).length > 0,
  flags: ingressFlags,
  examples: [
    'shoal ingress',
    'shoal ingress --also-serve nginx --dry-run',
    'shoal ingress --trusted-proxies 192.0.2.10,192.0.2.11 --proxy-protocol on',
  ],
  run: (context, _args, flags) =>
    withClient(context, flags, async (client) => {
      const resource = client.resource(ingressClasses)
      const annotations = changesOf(flags)
      const isDry = flags.dryRun === true
      const own = changed(await resource.get(ownIngressClass), annotations)
      if (!isDry && Object.keys(annotations).length > 0)
        await resource.patch(ownIngressClass, undefined, { metadata: { annotations } })
      const others = (await resource.list()).items.filter(({ metadata }) => metadata.name !== ownIngressClass)
      const findings = await findingsOf(client, [own, ...others])
      const lines = findings.flatMap(({ title, closing, ignored }) => linesOf(title, [...closing, ...ignored]))
      const closed = findings.filter(({ closing }) => closing.length > 0).length
      const summary = `Ingresses: ${findings.length}, with routes that answer 503: ${closed}.${isDry ? ' Nothing was changed.' : ''}`
      context.out([...settingLines(own), '', ...lines, summary].join('\n'))
      return 0
    }),
})
