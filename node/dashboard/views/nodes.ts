// What runs where: each Node with a square for every Pod on it, coloured by its health, and what may be done to the Node.
import { h } from 'preact'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { useCollection } from '../collection.ts'
import { nodeHealth, podHealth } from '../health.ts'
import { kinds, pageOf, pathOf } from '../objects.ts'
import type { Node, Pod } from '../objects.ts'
import { matches } from '../parts/list.ts'
import { absence, badge, link, podLink } from '../parts/pieces.ts'
import { namespaceNow } from '../namespace.ts'
import { amount, bytesText, coresText, keyOf, useUsage } from '../usage.ts'
import type { Use } from '../usage.ts'
import { NodeActs } from './acts.ts'

/** More Pods than these on one Node are counted, not drawn. */
const mostSquares = 160
/** Of more Nodes than these only so many are drawn: those that are not well first, and words narrow them. */
const mostCards = 50
const nameLabel = 'kubernetes.io/hostname'

function Square({ pod }: { readonly pod: Pod }): JSX.Element {
  const { tone, word } = podHealth(pod, Date.now())
  const label = `${pod.metadata.name} in ${pod.metadata.namespace ?? ''}: ${word}`
  return h('a', { class: `square ${tone}`, href: `#${podLink(pod.metadata.namespace ?? '', pod.metadata.name)}`, title: label, 'aria-label': label })
}

/** How much of what the Node has is used now. */
function Used({ title, text, share }: { readonly title: string; readonly text: string; readonly share: number }): JSX.Element {
  const percent = Math.round(Math.min(1, share) * 100)
  return h('p', { class: 'used' }, h('span', null, title), h('svg', { class: 'bar', viewBox: '0 0 100 4', preserveAspectRatio: 'none', role: 'img', 'aria-label': `${title}: ${percent} %` },
    h('rect', { class: share > 0.9 ? 'bad' : 'good', width: percent, height: 4 })), h('span', null, text))
}

function Machine({ node, pods, use }: { readonly node: Node; readonly pods: readonly Pod[]; readonly use: Use | undefined }): JSX.Element {
  const { name } = node.metadata
  const { capacity = {}, addresses = [], nodeInfo } = node.status ?? {}
  return h('section', { class: 'card machine', 'aria-label': name },
    h('h2', null, link(pageOf(kinds.nodes, '', name), name), badge(nodeHealth(node))),
    h('p', { class: 'quiet machine-facts' }, [addresses.find(({ type }) => type === 'InternalIP')?.address, capacity['cpu'] === undefined ? undefined : `${capacity['cpu']} CPUs`, nodeInfo?.containerRuntimeVersion?.replace('://', ' ')].filter((part) => part !== undefined).join(' · ')),
    use === undefined ? undefined : [
      h(Used, { title: 'CPU', text: coresText(use.cores), share: use.cores / amount(capacity['cpu']) }), h(Used, { title: 'Memory', text: bytesText(use.bytes), share: use.bytes / amount(capacity['memory']) }),
    ],
    h('div', { class: 'squares' }, pods.slice(0, mostSquares).map((pod) => h(Square, { key: pod.metadata.uid, pod })), pods.length > mostSquares ? h('span', null, `+${pods.length - mostSquares}`) : undefined),
    h('p', { class: 'quiet' }, `${pods.length} ${pods.length === 1 ? 'Pod' : 'Pods'}`),
    h(NodeActs, { node }))
}

/** The Nodes that have these words, those that are not well first. */
function narrowed(nodes: readonly Node[], text: string): readonly Node[] {
  const wanted = text.split(/\s+/).filter((word) => word !== '')
  const rank = (node: Node): number => ['bad', 'busy', 'idle', 'good'].indexOf(nodeHealth(node).tone)
  return nodes.filter((node) => matches(wanted, node, `${node.metadata.name} ${nodeHealth(node).word}`)).sort((a, b) => rank(a) - rank(b))
}

export function Nodes(): JSX.Element {
  const nodes = useCollection<Node>(pathOf(kinds.nodes))
  const pods = useCollection<Pod>(pathOf(kinds.pods, namespaceNow()))
  const [text, setText] = useState('')
  const isLarge = nodes.items.length > mostCards
  const found = isLarge ? narrowed(nodes.items, text) : nodes.items
  const shown = found.slice(0, mostCards)
  const selector = isLarge ? `${nameLabel} in (${shown.map(({ metadata }) => metadata.labels?.[nameLabel]).join()})` : ''
  const usage = useUsage('nodes', '', shown.length === 0 ? null : selector)
  const byNode = new Map<string, Pod[]>()
  for (const pod of pods.items) {
    const name = pod.spec?.nodeName ?? ''
    const found = byNode.get(name)
    if (found === undefined) byNode.set(name, [pod])
    else found.push(pod)
  }
  const waiting = byNode.get('') ?? []
  return h('div', { class: 'page' },
    h('header', { class: 'top' },
      h('h1', null, 'Nodes', h('small', null, isLarge ? `${shown.length} of ${nodes.items.length}` : shown.length)),
      isLarge ? h('input', {
        type: 'search', class: 'filter', placeholder: 'Words, or label=value', 'aria-label': 'Filter Nodes', value: text,
        onInput: (event: Event) => { if (event.target instanceof HTMLInputElement) setText(event.target.value) },
      }) : undefined),
    found.length > shown.length ? h('p', { class: 'quiet' }, 'Those that are not well come first. Type a name, a state or a label to see others.') : undefined,
    absence(nodes, 'Nodes'),
    waiting.length === 0 ? undefined : h('section', { class: 'card', 'aria-label': 'Not placed' }, h('h2', null, 'Not placed yet'), h('div', { class: 'squares' }, waiting.slice(0, mostSquares).map((pod) => h(Square, { key: pod.metadata.uid, pod })))),
    h('div', { class: 'machines' }, shown.map((node) => h(Machine, { key: node.metadata.uid, node, pods: byNode.get(node.metadata.name) ?? [], use: usage.get(keyOf(node)) }))))
}
