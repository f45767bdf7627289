// One Pod: its containers, volumes and conditions, and behind tabs its log and a shell beside what every object has.
import { h } from 'preact'
import type { ComponentChild, JSX } from 'preact'
import { age, podHealth } from '../health.ts'
import { kinds, pageOf } from '../objects.ts'
import type { ContainerStatus, Pod } from '../objects.ts'
import { badge, card, link, useNow } from '../parts/pieces.ts'
import { conditionsCard, factsList, forwardCard, markings } from './about.ts'
import { Later } from './later.ts'
import type { LogHistoryProps } from './log-history.ts'
import { Log } from './log.ts'
import type { Look } from './single.ts'
import { PastUse } from './use.ts'

function stateOf({ state, ready }: ContainerStatus): ComponentChild {
  if (state?.running !== undefined) return badge(ready ? { tone: 'good', word: 'Running' } : { tone: 'busy', word: 'Not ready' })
  if (state?.terminated !== undefined) return badge(state.terminated.exitCode === 0 ? { tone: 'idle', word: 'Completed' } : { tone: 'bad', word: `${state.terminated.reason ?? 'Error'} (${state.terminated.exitCode ?? '?'})` })
  const reason = state?.waiting?.reason ?? 'Waiting'
  return badge({ tone: /Err|BackOff|Invalid/.test(reason) ? 'bad' : 'busy', word: reason })
}

/** The object that made this one, as a way to its page where it has one. */
function ownerOf({ metadata: { namespace = '', ownerReferences = [], labels = {} } }: Pod): ComponentChild {
  const owner = ownerReferences.find(({ controller }) => controller === true)
  if (owner === undefined) return 'nothing'
  // A Deployment's ReplicaSet is called as it is, with the hash of the template behind.
  const hash = `-${labels['pod-template-hash'] ?? ''}`
  const isDeployed = owner.kind === 'ReplicaSet' && hash !== '-' && owner.name.endsWith(hash)
  const { kind, name } = isDeployed ? { kind: 'Deployment', name: owner.name.slice(0, -hash.length) } : owner
  const known = Object.values(kinds).find((one) => one.kind === kind)
  return known === undefined ? `${kind} ${name}` : link(pageOf(known, namespace, name), `${kind} ${name}`)
}

function Overview({ pod }: { readonly pod: Pod }): JSX.Element {
  const now = useNow()
  const { namespace = '' } = pod.metadata
  const statuses = [...pod.status?.initContainerStatuses ?? [], ...pod.status?.containerStatuses ?? []]
  const node = pod.spec?.nodeName
  const claims = (pod.spec?.volumes ?? []).flatMap(({ name, persistentVolumeClaim }) => (persistentVolumeClaim === undefined ? [] : [{ name, claim: persistentVolumeClaim.claimName }]))
  // What the scheduler says stands above, with its numbers.
  const conditions = pod.status?.conditions?.map((one) => (one.type === 'PodScheduled' ? { ...one, message: '' } : one))
  return h('div', { class: 'stack' },
    factsList([
      ['Node', node === undefined ? 'not placed' : link(pageOf(kinds.nodes, '', node), node)], ['Address', pod.status?.podIP ?? '–'], ['Age', age(pod.metadata.creationTimestamp, now)],
      ['Belongs to', ownerOf(pod)],
    ]),
    card('Containers', h('ul', { class: 'lines' }, [...pod.spec?.initContainers ?? [], ...pod.spec?.containers ?? []].map(({ name, image }) => {
      const status = statuses.find((one) => one.name === name)
      const message = status?.state?.waiting?.message ?? status?.state?.terminated?.message
      return h('li', { key: name }, h('span', null, h('b', null, name), h('small', null, image), message === undefined ? undefined : h('small', { class: 'trouble' }, message)),
        h('span', { class: 'end' }, status === undefined ? '–' : stateOf(status), (status?.restartCount ?? 0) > 0 ? h('small', null, `${status?.restartCount} restarts`) : undefined))
    }))),
    node === undefined ? undefined : h(PastUse, { resource: 'pods', namespace, name: pod.metadata.name }),
    claims.length === 0 ? undefined : card('Volumes', h('ul', { class: 'lines' }, claims.map(({ name, claim }) => h('li', { key: name }, h('b', null, name), link(pageOf(kinds.claims, namespace, claim), claim))))),
    forwardCard('pod', namespace, pod.metadata.name, (pod.spec?.containers ?? []).flatMap(({ ports = [] }) => ports.filter(({ protocol = 'TCP' }) => protocol === 'TCP').map(({ containerPort }) => containerPort))),
    conditionsCard(conditions), markings(pod))
}

/** The log history, loaded when it is first opened. */
export const logHistory = (props: LogHistoryProps): JSX.Element =>
  h(Later<LogHistoryProps>, { key: 'history', load: async () => (await import('./log-history.ts')).LogHistory, props })

export const podLook: Look<Pod> = {
  kind: kinds.pods, health: (pod) => podHealth(pod, Date.now()), overview: (pod) => h(Overview, { pod }),
  whenGone: (namespace, name) => logHistory({ namespace, name }),
  tabs: [
    { key: 'log', title: 'Log', part: (pod) => h(Log, { pod }) },
    { key: 'history', title: 'Log history', part: ({ metadata: { namespace = '', name } }) => logHistory({ namespace, name }) },
    { key: 'shell', title: 'Shell', part: (pod) => h(Later<{ readonly pod: Pod }>, { load: async () => (await import('./shell.ts')).Shell, props: { pod } }) },
  ],
}
