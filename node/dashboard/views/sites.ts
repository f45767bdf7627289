// The page of sites: each host that the cluster serves, with its certificate and what stands in its way.
import { h } from 'preact'
import type { ComponentChild, JSX } from 'preact'
import { severityOf, rootCause } from '../shared.ts'
import type { Certificate } from '../../why/certificate.ts'
import type { Site } from '../../why/sites.ts'
import { useCollection } from '../collection.ts'
import { useExplained } from '../explained.ts'
import type { Health } from '../health.ts'
import { namespaceNow } from '../namespace.ts'
import { pathOf } from '../objects.ts'
import type { Item } from '../objects.ts'
import { List } from '../parts/list.ts'
import { absence, badge, empty, link } from '../parts/pieces.ts'
import type { Column } from '../parts/table.ts'
import type { PlaceProps } from './lists.ts'
import { pageAbout } from './why.ts'

const ingresses = { kind: 'Ingress', root: '/apis/networking.k8s.io/v1', resource: 'ingresses' }

const states = {
  broken: { tone: 'bad', word: 'In trouble' },
  warning: { tone: 'busy', word: 'Degraded' },
  waiting: { tone: 'busy', word: 'Waiting' },
  note: { tone: 'good', word: 'Served' },
} as const satisfies { readonly [level: string]: Health }

const certificateWords: { readonly [state in Certificate['state']]: string } = {
  valid: 'Valid',
  expired: 'Expired',
  ordering: 'Being ordered',
  blocked: 'Missing',
  none: 'None',
  passthrough: 'In its Pods',
  unknown: 'Not known',
}

const healthOf = ({ causes }: Site): Health => states[severityOf(causes)]
const nameOf = ({ host }: Site): string => host || 'Any host'
const dayText = (ms: number): string => new Date(ms).toLocaleDateString(navigator.languages, { dateStyle: 'medium' })

const twoLines = (first: ComponentChild, second: string): JSX.Element =>
  h('span', { title: second }, first, h('br', null), h('small', null, second))

function certificateCell({ certificate: { state, issuer = '', notAfterMs, renewAtMs } }: Site): JSX.Element {
  const hasDate = notAfterMs !== undefined && (state === 'valid' || state === 'expired')
  const date = hasDate ? ` ${state === 'valid' ? 'until' : 'on'} ${dayText(notAfterMs)}` : ''
  const renewal = renewAtMs === undefined || state !== 'valid' ? '' : `renews ${dayText(renewAtMs)}`
  const details = state === 'none' ? 'plain HTTP only' : [renewal, issuer].filter((part) => part !== '').join(', ')
  return details === ''
    ? h('span', null, certificateWords[state], date)
    : twoLines([certificateWords[state], date], details)
}

function obstacleCell({ causes, url }: Site): ComponentChild {
  const cause = rootCause(causes)
  if (cause !== undefined) {
    const what = h('span', { class: cause.severity === 'broken' ? 'trouble' : '' }, cause.cause.replace(/\.?$/, '. '))
    return h('small', { class: 'clamped', title: `${cause.cause}\n${cause.remedy}` }, what, cause.remedy)
  }
  return url === undefined
    ? undefined
    : h('a', { href: url, target: '_blank', rel: 'noreferrer' }, url, h('span', { 'aria-hidden': 'true' }, ' ↗'))
}

const columns: readonly Column<Site>[] = [
  {
    title: 'Host',
    lead: true,
    sort: nameOf,
    cell: (site) =>
      twoLines(
        link(pageAbout(site.owner), nameOf(site), 'name'),
        `${site.owner.kind.kind} ${site.owner.name} in ${site.owner.namespace}`,
      ),
  },
  { title: 'State', sort: (site) => healthOf(site).tone, cell: (site) => badge(healthOf(site)) },
  {
    title: 'Certificate',
    sort: ({ certificate }) => certificate.notAfterMs ?? Number.MAX_SAFE_INTEGER,
    cell: certificateCell,
  },
  { title: 'Address, or what is in the way', broad: true, cell: obstacleCell },
]

/** A site as a line of a card. */
export function siteLine(site: Site): JSX.Element {
  const title = h('div', null, link(pageAbout(site.owner), nameOf(site), 'name'))
  const text = h('div', null, title, h('small', null, obstacleCell(site)))
  return h('li', { key: itemOf(site).metadata.uid }, text, badge(healthOf(site)))
}

/** A site as lists take their rows. */
function itemOf(site: Site): Item {
  const { kind, namespace, name } = site.owner
  return {
    metadata: {
      name: nameOf(site),
      namespace,
      uid: `${kind.kind}/${namespace}/${name}/${site.host}`,
      resourceVersion: '',
      labels: site.labels,
    },
  }
}

export function Sites({ filter }: PlaceProps): JSX.Element {
  const namespace = namespaceNow()
  const found = useCollection(pathOf(ingresses, namespace))
  const sites = useExplained(namespace, ({ sitesIn }, world) => sitesIn(world.surveying([namespace])))
  const rows = sites ?? []
  const none = h(
    'p',
    { class: 'empty' },
    'There are no sites here. ',
    h('code', null, 'shoal deploy --host NAME'),
    ' makes one, and so does an Ingress or an HTTPRoute.',
  )
  const missing =
    rows.length > 0 ? undefined : (absence(found, 'sites') ?? (sites === undefined ? empty('Reading sites …') : none))
  return h(List<Site>, {
    filter,
    place: '/sites',
    title: 'Sites',
    rows,
    columns,
    itemOf,
    layout: 'sites',
    phonePx: 148,
    missing,
    toneOf: (site) => healthOf(site).tone,
    words: ({ owner, certificate }) => `${owner.kind.kind} ${owner.name} ${certificateWords[certificate.state]}`,
  })
}
