// What can be told of every object, whatever its kind: facts, conditions, labels, events, and its YAML, which may be edited. Each is
// a part of the page of one object.
import { h } from 'preact'
import type { ComponentChild, JSX } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { read, readYaml } from '../api.ts'
import { useCollection } from '../collection.ts'
import { age, conditionHealth, eventMs } from '../health.ts'
import { isForMachines, isSecret, readable, withoutValues } from '../for-people.ts'
import { kinds, pathOf } from '../objects.ts'
import type { Condition, Item, Kind, KubeEvent } from '../objects.ts'
import { notify } from '../parts/asking.ts'
import { absence, badge, card, empty, useNow, wordsOf } from '../parts/pieces.ts'
import { Later } from './later.ts'

export type Fact = readonly [string, ComponentChild]

export const factsList = (facts: readonly Fact[]): JSX.Element => h('dl', { class: 'facts' }, facts.map(([term, value]) => h('div', { key: term }, h('dt', null, term), h('dd', null, value))))

export function conditionsCard(given?: readonly Condition[] | null): JSX.Element | undefined {
  const conditions = given ?? []
  if (conditions.length === 0) return undefined
  return card('Conditions', h('ul', { class: 'lines' }, conditions.map((condition) =>
    h('li', { key: condition.type }, h('span', null, h('b', null, condition.type), condition.message === undefined || condition.message === '' ? undefined : h('small', null, condition.message)),
      badge(conditionHealth(condition))))))
}

/** The command that brings ports of something in the cluster to the reader's own machine. */
export function forwardCard(kind: 'pod' | 'svc', namespace: string, name: string, ports: readonly number[]): JSX.Element | undefined {
  if (ports.length === 0) return undefined
  // Ordinary users may not open the low ports.
  const command = `kubectl port-forward -n ${namespace} ${kind}/${name} ${ports.map((port) => `${port < 1024 ? port + 8000 : port}:${port}`).join(' ')}`
  const copy = (): void => void navigator.clipboard.writeText(command).then(() => notify('The command is copied'), () => notify('The browser does not let this page copy.', true))
  return card('Reach it from your machine', h('p', { class: 'command' }, h('code', null, command), h('button', { class: 'small', onClick: copy }, 'Copy')))
}

/** Labels and annotations, which people and programs have put on the object. */
export function markings({ metadata: { labels = {}, annotations = {} } }: Item): readonly JSX.Element[] {
  const shown = [['Labels', Object.entries(labels)], ['Annotations', Object.entries(annotations).filter(([key]) => !isForMachines(key))]] as const
  return shown.filter(([, entries]) => entries.length > 0).map(([title, entries]) => card(title, h('p', { class: 'labels' }, entries.map(([key, value]) => h('span', { key, class: 'chip' }, `${key}=${value}`)))))
}

export function Events({ item }: { readonly item: Item }): JSX.Element {
  const now = useNow()
  const { namespace, uid } = item.metadata
  const events = useCollection<KubeEvent>(`${pathOf(kinds.events, namespace)}?fieldSelector=${encodeURIComponent(`involvedObject.uid=${uid}`)}`)
  const newest = [...events.items].sort((a, b) => eventMs(b) - eventMs(a))
  return absence(events, 'events') ?? (newest.length === 0 ? empty('No events in the last hour.') : h('ul', { class: 'lines card' }, newest.map((event) => h('li', { key: event.metadata.uid },
    h('span', null, badge({ tone: event.type === 'Warning' ? 'bad' : 'good', word: event.reason ?? '' }), h('small', null, event.message)),
    h('span', { class: 'end' }, (event.count ?? 1) > 1 ? `${event.count} times, ` : '', h('time', null, age(new Date(eventMs(event)).toISOString(), now)))))))
}

/** The YAML of a Secret without its values. It is written anew, so that none can slip through a pattern. */
async function readWithoutValues(path: string): Promise<string> {
  const [{ asYaml }, secret] = await Promise.all([import('../yaml.ts'), read<Item>(path)])
  return asYaml(withoutValues(secret))
}

export function Yaml({ kind, item }: { readonly kind: Kind; readonly item: Item }): JSX.Element {
  const [shown, show] = useState({ text: 'Reading …', isHidden: isSecret(kind) })
  const [isHidden, hide] = useState(isSecret(kind))
  const [isEdited, edit] = useState(false)
  const { namespace, name, resourceVersion } = item.metadata
  const path = pathOf(kind, namespace, name)
  useEffect(() => {
    let isCurrent = true
    const asked = (isHidden ? readWithoutValues(path) : readYaml(path)).then(readable, wordsOf)
    void asked.then((text) => { if (isCurrent) show({ text, isHidden }) })
    return () => { isCurrent = false }
  }, [path, resourceVersion, isHidden])
  if (isEdited) return h(Later<{ readonly path: string; readonly end: () => void }>, { load: async () => (await import('./edit.ts')).Edit, props: { path, end: () => edit(false) } })
  return h('div', { class: 'page full' },
    h('div', { class: 'bar-line' },
      isSecret(kind) ? h('button', { class: 'small', onClick: () => hide(!isHidden) }, isHidden ? 'Show values' : 'Hide values') : undefined,
      h('button', { class: 'small', onClick: () => edit(true) }, isHidden ? 'Show and edit' : 'Edit'),
      h('span', { class: 'quiet' }, 'as the API has it, without what only machines read')),
    h('pre', { class: 'text', tabIndex: 0, 'aria-label': 'YAML' }, shown.isHidden === isHidden ? shown.text : 'Reading …'))
}
