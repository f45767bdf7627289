// The projects of `shoal deploy`, and the page of each: its services, hosts, volumes, backups, logs and history.
import { h } from 'preact'
import type { ComponentChild, JSX } from 'preact'
import { useState } from 'preact/hooks'
import {
  isMachineClaim,
  managerLabel,
  originText,
  parseRecord,
  recordName,
  serviceLabel,
  sharedNetworkAnnotation,
  shortImage,
  stoppedContainersAnnotation,
  stoppedKey,
} from '../shared.ts'
import type { RevisionSummary } from '../../objects/pods/project-record.ts'
import { send } from '../api.ts'
import { useCollection } from '../collection.ts'
import { judged, troubleOf, useExplained, useTroubles } from '../explained.ts'
import { claimHealth, dateText, progressOf, workloadHealth } from '../health.ts'
import type { Health } from '../health.ts'
import { namespaceNow } from '../namespace.ts'
import { kinds, pageOf, pathOf, selectedPath } from '../objects.ts'
import type { Claim, Item, Kind, Pod, Workload } from '../objects.ts'
import { ask } from '../parts/asking.ts'
import { absence, badge, card, empty, link } from '../parts/pieces.ts'
import { backupsOfProject, useProtection } from '../parts/backups.ts'
import { LogTogether } from './log.ts'
import { logHistory } from './pod.ts'
import { siteLine } from './sites.ts'
import { Traffic } from './traffic.ts'

const configMaps = { kind: 'ConfigMap', root: '/api/v1', resource: 'configmaps' }
const workloadKinds = [kinds.deployments, kinds.daemonSets, kinds.cronJobs, kinds.jobs]

interface Service {
  readonly name: string
  readonly kind: Kind
  readonly workload: Workload
  readonly image: string
  readonly health: Health
}

interface ProjectProps {
  /** Of the project's namespace. */
  readonly name: string
}

/** A workload runs one service, or a sidecar and the services in its network. */
function servicesOf(kind: Kind, workload: Workload): readonly Service[] {
  const { name, labels, annotations } = workload.metadata
  const health = workloadHealth(kind.kind, workload)
  const isStopped = health.tone === 'idle' && annotations?.[stoppedKey] !== undefined
  const template = (workload.spec?.jobTemplate?.spec ?? workload.spec)?.template
  const [first, ...others] = template?.spec?.containers ?? []
  const own: Service = {
    name: labels?.[serviceLabel] ?? name,
    kind,
    workload,
    image: first?.image ?? '',
    health: isStopped ? { ...health, word: 'Stopped' } : health,
  }
  if (template?.metadata?.annotations?.[sharedNetworkAnnotation] === undefined) return [own]
  const stopped = annotations?.[stoppedContainersAnnotation]?.split(',') ?? []
  const members = others.map((container): Service => ({
    ...own,
    name: container.name,
    image: container.image ?? '',
    health: stopped.includes(container.name) ? { ...health, tone: 'idle', word: 'Stopped' } : own.health,
  }))
  return [own, ...members]
}

/** The Jobs of a CronJob have its labels too. */
const isDeployed = ({ metadata }: Item): boolean =>
  metadata.labels?.[managerLabel] === 'shoal' && metadata.ownerReferences === undefined

function useServices(namespace: string): {
  readonly services: readonly Service[]
  readonly missing: JSX.Element | undefined
} {
  const lists = workloadKinds.map((kind) => ({ kind, found: useCollection<Workload>(pathOf(kind, namespace)) }))
  const services = lists.flatMap(({ kind, found }) =>
    found.items.filter(isDeployed).flatMap((item) => servicesOf(kind, item)),
  )
  return {
    services: services.sort((a, b) => a.name.localeCompare(b.name)),
    missing: lists.map(({ found }) => absence(found, 'services')).find((text) => text !== undefined),
  }
}

const line = (key: string, title: ComponentChild, details: string, ...end: ComponentChild[]): JSX.Element =>
  h('li', { key }, h('div', null, h('div', null, title), h('small', null, details)), ...end)

const lines = (items: readonly JSX.Element[], none: string): JSX.Element =>
  items.length === 0 ? empty(none) : h('ul', { class: 'lines' }, items)

function serviceLine({ name, kind, workload, image, health }: Service): JSX.Element {
  const { metadata } = workload
  const title = link(pageOf(kind, metadata.namespace ?? '', metadata.name), name, 'name')
  return line(
    `${metadata.uid} ${name}`,
    title,
    shortImage(image),
    h('span', null, progressOf(kind.kind, workload)),
    badge(health),
  )
}

function claimLine(claim: Claim, trouble: string | undefined): JSX.Element {
  const { uid, name, namespace = '' } = claim.metadata
  const details = [claim.spec?.resources?.requests?.storage, claim.spec?.storageClassName].filter(Boolean).join(' · ')
  return line(
    uid,
    link(pageOf(kinds.claims, namespace, name), name, 'name'),
    details,
    badge(judged(claimHealth(claim), trouble)),
  )
}

function askRollback(namespace: string, revision: number): void {
  ask({
    title: `Roll ${namespace} back to revision ${revision}?`,
    text: 'All services get the images, settings, secrets and hosts of that revision. Data and migrations are not rolled back. Once started, the rollback continues even if you leave this page.',
    action: 'Roll back',
    danger: false,
    run: async () => {
      await send('POST', '/dashboard/rollback', { namespace, revision })
      return `${namespace} is rolled back to revision ${revision}`
    },
  })
}

function revisionLine(
  namespace: string,
  { number, time, user, description, commit, images }: RevisionSummary,
  isCurrent: boolean,
): JSX.Element {
  const title = h('b', { title: Object.values(images).join('\n') }, `Revision ${number}`)
  const details = [description, dateText(Date.parse(time)), user, commit?.slice(0, 8)].filter(Boolean).join(' · ')
  const button = {
    class: 'small',
    'aria-label': `Roll back to revision ${number}`,
    onClick: () => askRollback(namespace, number),
  }
  return line(
    String(number),
    title,
    details,
    isCurrent ? h('span', { class: 'quiet' }, 'Current') : h('button', button, 'Roll back'),
  )
}

/** Nothing is read until the user asks, since each followed Pod takes a connection. */
function Logs({ name }: ProjectProps): JSX.Element {
  const [shown, show] = useState('')
  const pods = useCollection<Pod>(pathOf(kinds.pods, name))
  const live = pods.items.length === 0 ? empty('No Pod is running.') : h(LogTogether, { pods: pods.items, name })
  const button = (title: string): JSX.Element =>
    h('button', { class: 'small state', 'aria-pressed': shown === title, onClick: () => show(title) }, title)
  const text =
    shown === 'Follow' ? (absence(pods, 'Pods') ?? live) : logHistory({ namespace: name, name, selection: {} })
  const buttons = h('div', { class: 'states' }, button('Follow'), button('Log history'))
  return card('Logs', buttons, shown !== '' && h('div', { class: 'project-log' }, text))
}

function Project({ name }: ProjectProps): JSX.Element {
  const { services, missing } = useServices(name)
  const protection = useProtection()
  const claims = useCollection<Claim>(pathOf(kinds.claims, name))
  const claimTroubles = useTroubles('claims', name)
  const sites = useExplained(name, ({ sitesIn }, world) => sitesIn(world.surveying([name])))
  const stored = useCollection<Item & { readonly data?: Record<string, string> }>(
    selectedPath(configMaps, { namespace: name, name: recordName }),
  )
  const record = parseRecord(stored.items[0] ?? {})
  const history = [...(record?.revisions ?? [])].reverse().map((revision, at) => revisionLine(name, revision, at === 0))
  const isUnreadable = record === undefined && stored.items.length > 0
  const noHistory = isUnreadable ? 'The history cannot be read.' : 'The history begins with the next deployment.'
  const origin = record?.source === undefined ? '' : ` from ${originText(record.source.origin)}`
  const hosts = card('Hosts', sites === undefined ? empty('Reading hosts …') : lines(sites.map(siteLine), 'No hosts.'))
  const ownClaims = claims.items.filter((claim) => !isMachineClaim(claim))
  const claimLines = ownClaims.map((claim) => claimLine(claim, troubleOf(claimTroubles, kinds.claims, claim)))
  const volumes = card('Volumes', absence(claims, 'volumes') ?? lines(claimLines, 'No volumes.'))
  return h(
    'div',
    { class: 'page' },
    h('header', { class: 'top' }, h('h1', null, name, h('small', null, `Project${origin}`))),
    card('Services', missing ?? lines(services.map(serviceLine), 'No service is deployed.')),
    h('div', { class: 'two' }, hosts, volumes),
    backupsOfProject(protection, name),
    h(Logs, { name }),
    (sites ?? []).length > 0 && h(Traffic, { namespace: name }),
    card('History', absence(stored, 'the history') ?? lines(history, noHistory)),
  )
}

/** A project fares as its worst service does. */
function projectLine(namespace: string, all: readonly Service[]): JSX.Element {
  const services = all.filter(({ workload }) => workload.metadata.namespace === namespace)
  const [worst] = ['bad', 'busy', 'good', 'idle'].flatMap((tone) =>
    services.filter(({ health }) => health.tone === tone),
  )
  const names = services.map(({ name }) => name).join(', ')
  return line(namespace, link(`/projects/${namespace}`, namespace, 'name'), names, worst && badge(worst.health))
}

function ProjectList(): JSX.Element {
  const { services, missing } = useServices(namespaceNow())
  const namespaces = [...new Set(services.map(({ workload }) => workload.metadata.namespace ?? ''))].sort()
  const projects = namespaces.map((namespace) => projectLine(namespace, services))
  return h(
    'div',
    { class: 'page' },
    h('header', { class: 'top' }, h('h1', null, 'Projects')),
    card('Deployed', missing ?? lines(projects, 'There are no projects here. "shoal deploy" makes one.')),
  )
}

/** The page of the project with this name, or without a name the list. */
export const Projects = ({ name }: ProjectProps): JSX.Element =>
  name === '' ? h(ProjectList, {}) : h(Project, { name })
