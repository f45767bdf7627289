// The peers and how they see each other: a ring of peers with a line for every pair, drawn by hand as SVG, and the same as a
// list for those who read instead of look. What it shows is asked for every two seconds while the page is seen.
import { h } from 'preact'
import type { JSX } from 'preact'
import { hasMajority } from '../health.ts'
import type { Tone } from '../health.ts'
import type { PeersView } from '../objects.ts'
import { badge, card, empty } from '../parts/pieces.ts'
import { type Polled, usePolled } from '../parts/polled.ts'

const askEveryMs = 2_000
/** Above this many peers only broken links are drawn. */
const linksFor = 24
/** Above this many pairs their table is folded. */
const pairsOpen = 6
const slowKinds = ['relay', 'tcp', 'relay-tcp']

export const usePeers = (): Polled<PeersView> => usePolled('/shoal/peers', askEveryMs)

type Peer = PeersView['peers'][number]

const toneOf = ({ state, trouble }: Peer): Tone => (state === 'dead' || state === 'left' ? 'bad' : state === 'suspect' || trouble !== undefined ? 'busy' : 'good')

/** Pairs of which at least one says that it does not see the other. */
export function brokenLinks(view: PeersView): ReadonlySet<string> {
  return new Set((view.views ?? []).flatMap(({ name, misses }) => misses.map((other) => [name, other].sort().join(' '))))
}

function Ring({ view }: { readonly view: PeersView }): JSX.Element {
  const { peers } = view
  const broken = brokenLinks(view)
  const paths = new Map((view.paths ?? []).map((path) => [path.between.toSorted().join(' '), path]))
  const radius = peers.length === 1 ? 0 : 118
  const places = peers.map((peer, i) => {
    const angle = (i / peers.length) * 2 * Math.PI - Math.PI / 2
    return { peer, x: Math.cos(angle) * radius * 1.45, y: Math.sin(angle) * radius }
  })
  const lines = places.flatMap((a, i) => places.slice(i + 1).flatMap((b) => {
    const pair = [a.peer.name, b.peer.name].sort().join(' ')
    const isBroken = broken.has(pair)
    const path = paths.get(pair)
    // Nobody has a link to who is gone.
    if ([a, b].some(({ peer }) => toneOf(peer) === 'bad') || (!isBroken && peers.length > linksFor)) return []
    const look = isBroken ? 'link broken' : slowKinds.includes(path?.kind ?? '') ? 'link slow' : 'link'
    return [h('line', { x1: a.x, y1: a.y, x2: b.x, y2: b.y, class: look }, path === undefined ? undefined : h('title', null, `${path.words}, ${path.roundTrip}`))]
  }))
  const dot = peers.length > 40 ? 6 : peers.length > 12 ? 12 : 22
  return h('svg', { class: 'ring', viewBox: '-250 -165 500 345', role: 'img', 'aria-label': `${peers.length} nodes, leader ${view.leader === '' ? 'unknown' : view.leader}, ${broken.size} broken links` },
    lines,
    places.map(({ peer, x, y }) => h('g', { class: `peer ${toneOf(peer)} ${peer.role}`, transform: `translate(${x.toFixed(1)} ${y.toFixed(1)})` },
      h('title', null, `${peer.name}: ${peer.role}, ${peer.state}`),
      peer.role === 'leader' ? h('circle', { r: dot + 7, class: 'halo' }) : undefined,
      h('circle', { r: dot, class: 'dot' }),
      peers.length > 12 ? undefined : h('text', { class: 'role', y: 5 }, { leader: '★', voter: 'V', learner: 'L', mirror: 'M', follower: 'F', witness: 'W', guest: 'G' }[peer.role] ?? ''),
      peers.length > 40 ? undefined : h('text', { class: 'name', y: dot + 19 }, peer.name))))
}

function Paths({ paths }: { readonly paths: NonNullable<PeersView['paths']> }): JSX.Element {
  return h('details', { class: 'paths', open: paths.length <= pairsOpen },
    h('summary', null, 'Paths between the machines'),
    h('table', null,
      h('thead', null, h('tr', null, ['Between', 'Path', 'Round trip'].map((title) => h('th', { scope: 'col' }, title)))),
      h('tbody', null, paths.map(({ between, words, roundTrip }) => h('tr', { key: between.join(' ') },
        h('td', null, between.join(' and ')), h('td', null, words), h('td', null, roundTrip))))))
}

export function Peers(): JSX.Element {
  const { view, trouble } = usePeers()
  if (view === undefined) return card('Peers', empty(trouble === '' ? 'Asking the nodes …' : trouble))
  return h('section', { class: 'card nodes', 'aria-label': 'Peers' },
    h('h2', null, 'Peers', h('small', null, `term ${view.term} · revision ${view.revision}${view.incarnation > 1 ? ` · incarnation ${view.incarnation}` : ''}`)),
    trouble === '' ? undefined : h('p', { class: 'trouble', role: 'alert' }, `Not live: ${trouble}`),
    hasMajority(view) ? undefined : h('p', { class: 'trouble', role: 'alert' }, 'Most of those who vote are not heard. Until they are back, nothing can be changed; what runs goes on, but for Pods that need a lease, which stop.'),
    view.census?.map((line) => h('p', { class: 'quiet census' }, line.replace(/^./, (first) => first.toUpperCase()), '.')),
    h('div', { class: 'peers-body' },
      h(Ring, { view }),
      h('ul', { class: 'peer-list' }, view.peers.map((peer) => h('li', { key: peer.name },
        h('b', null, peer.name), h('span', { class: `role-name ${peer.role}` }, peer.role), badge({ tone: toneOf(peer), word: peer.state }),
        h('small', null, peer.address, peer.zone === undefined ? '' : ` · ${peer.zone}`, peer.lag === undefined || peer.lag === 0 ? '' : ` · ${peer.lag} entries behind`),
        peer.trouble === undefined ? undefined : h('small', { class: 'trouble' }, peer.trouble))))),
    view.paths === undefined || view.paths.length === 0 ? undefined : h(Paths, { paths: view.paths }),
    (view.findings ?? []).length === 0 ? undefined : h('ul', { class: 'findings' }, (view.findings ?? []).map(({ code, level, text }) => h('li', { key: text, class: level, title: code }, text))))
}
