// The backups of projects and volumes as the pages show them. The daemon judges them (notify/protection.ts).
import { h, type JSX } from 'preact'
import type { DataBackup, ProjectBackups, Protection } from '../../base/findings/protection.ts'
import { clusterNow } from '../api.ts'
import { duration, type Health } from '../health.ts'
import type { Item } from '../objects.ts'
import { BackupActions } from './backup-actions.ts'
import { badge, card, empty, firstLines, link } from './pieces.ts'
import { type Polled, usePolled } from './polled.ts'
import { protectionPath } from '../shared.ts'

const askEveryMs = 15_000
const shownProjects = 5

/** The cluster's backups and advice. */
export const useProtection = (): Polled<Protection> => usePolled(protectionPath, askEveryMs)

const states = {
  failing: { tone: 'bad', word: 'Backup fails' },
  unprotected: { tone: 'bad', word: 'Unprotected' },
  awaited: { tone: 'busy', word: 'Scheduled' },
  manual: { tone: 'good', word: 'Manual' },
  scheduled: { tone: 'good', word: 'Backed up' },
  excluded: { tone: 'idle', word: 'Excluded' },
} as const
const worstFirst: readonly Health[] = Object.values(states)

/** The state of the worst of these. */
export function backupHealth(data: readonly DataBackup[]): Health {
  const all = data.map(({ state, savedMs }): Health => states[state === 'scheduled' && !savedMs ? 'awaited' : state])
  return worstFirst.find((health) => all.includes(health)) ?? states.excluded
}

/** A claim that works is still not well while its data is at risk. */
export function withBackup(own: Health, { namespace, name }: Item['metadata'], { view }: Polled<Protection>): Health {
  const data = view?.projects.find((project) => project.namespace === namespace)?.data ?? []
  const health = backupHealth(data.filter((one) => one.name === name))
  return own.tone === 'good' && health.tone === 'bad' ? health : own
}

const ago = (ms: number | undefined): string => (ms ? `${duration(clusterNow() - ms)} ago` : 'none')

function backupLine(key: string, title: JSX.Element, details: string, data: readonly DataBackup[]): JSX.Element {
  return h('li', { key }, title, badge(backupHealth(data)), h('small', { class: 'why' }, details))
}

function projectLine({ namespace, data, restoredMs }: ProjectBackups): JSX.Element {
  const times = data.flatMap(({ state, savedMs }) => (state === 'excluded' ? [] : (savedMs ?? [])))
  const oldestMs = times.length === 0 ? undefined : Math.min(...times)
  const details = `Backup: ${ago(oldestMs)} · Trial restore: ${ago(restoredMs)}`
  return backupLine(namespace, link(`/projects/${namespace}`, namespace, 'name'), details, data)
}

/** The projects of a namespace, or of all, the worst first. */
export function projectsIn({ view }: Polled<Protection>, namespace: string): readonly ProjectBackups[] {
  const rank = ({ data }: ProjectBackups): number => worstFirst.indexOf(backupHealth(data))
  const chosen = view?.projects.filter((one) => namespace === '' || one.namespace === namespace) ?? []
  return chosen.sort((a, b) => rank(a) - rank(b))
}

function backupsCard(protection: Polled<Protection>, namespace: string, content?: JSX.Element): JSX.Element {
  const { view, trouble, isForbidden, refresh } = protection
  if (isForbidden) return card('Backups', empty('Only administrators can see backups.'))
  if (trouble !== '') return card('Backups', empty(`Backups cannot be checked: ${trouble}`))
  if (view === undefined) return card('Backups', empty('Reading backups …'))
  const actions = h(BackupActions, { namespace, onSaved: refresh })
  return card('Backups', content ?? empty('There is no data to back up.'), actions)
}

/** A card with a line for each project. */
export function backupsOfAll(protection: Polled<Protection>, namespace: string): JSX.Element {
  const lines = projectsIn(protection, namespace).map(projectLine)
  return backupsCard(protection, namespace, firstLines(lines, shownProjects))
}

/** A card with a line for each volume and host folder of one project. */
export function backupsOfProject(protection: Polled<Protection>, namespace: string): JSX.Element {
  const [project] = projectsIn(protection, namespace)
  if (project === undefined) return backupsCard(protection, namespace)
  const { data, restoredMs, startedMs } = project
  const lines = data.map((one) => backupLine(one.name, h('b', null, one.name), `Backup: ${ago(one.savedMs)}`, [one]))
  const trials = h('p', { class: 'quiet' }, `Trial restore: ${ago(restoredMs)} · Trial start: ${ago(startedMs)}`)
  return backupsCard(protection, namespace, h('div', null, h('ul', { class: 'lines' }, lines), trials))
}
