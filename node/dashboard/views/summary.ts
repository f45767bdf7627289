// The top of the overview, which answers an owner's three questions: do the sites work, is the data backed up, and what
// needs attention.
import { h, Fragment, type JSX } from 'preact'
import type { Advice } from '../../base/findings/protection.ts'
import type { RootProblem } from '../../why/for-pages.ts'
import type { Site } from '../../why/sites.ts'
import { send } from '../api.ts'
import { useExplained } from '../explained.ts'
import type { Health } from '../health.ts'
import { attempt } from '../parts/asking.ts'
import { badge, card, empty, firstLines, link, where } from '../parts/pieces.ts'
import { dismissal, isWell, severityOf } from '../shared.ts'
import { backupHealth, backupsOfAll, projectsIn, useProtection } from '../parts/backups.ts'
import { pageAbout, withCode } from './why.ts'

const shownProblems = 8
/** A large cluster may have thousands. */
const maxProblems = 20
const unknown: Health = { tone: 'idle', word: 'Unknown' }
const none: Health = { tone: 'idle', word: 'None' }

function sitesHealth(sites: readonly Site[]): Health {
  const failing = sites.filter(({ causes }) => severityOf(causes) === 'broken').length
  if (failing > 0) return { tone: 'bad', word: `${failing} failing` }
  if (!sites.every(isWell)) return { tone: 'busy', word: `${sites.filter(isWell).length} of ${sites.length}` }
  return sites.length === 0 ? none : { tone: 'good', word: `${sites.length} served` }
}

function dataHealth(projects: readonly Health[]): Health {
  const words = [
    ['bad', 'at risk'],
    ['busy', 'waiting'],
    ['good', 'current'],
  ] as const
  for (const [tone, word] of words) {
    const count = projects.filter((health) => health.tone === tone).length
    if (count > 0) return { tone, word: `${count} ${word}` }
  }
  return none
}

function toDoHealth(problems: number, advice: number): Health {
  if (problems + advice === 0) return { tone: 'good', word: 'Nothing' }
  return { tone: problems > 0 ? 'bad' : 'busy', word: `${problems + advice} open` }
}

function problemLine({ subject, cause: { cause, remedy } }: RootProblem): JSX.Element {
  const title = [link(pageAbout(subject), subject.name), where(subject.namespace, subject.kind.kind)]
  const trouble = h('small', { class: 'trouble' }, withCode(cause))
  const text = h('span', null, title, trouble, h('small', null, withCode(remedy)))
  return h('li', { key: pageAbout(subject) + cause }, text)
}

function adviceLine(advice: Advice, refresh: () => void): JSX.Element {
  const { id, cause, remedy } = advice
  const dismiss = async (): Promise<string> => {
    const { method, path, query, body, contentType } = dismissal(advice)
    await send(method, `${path}?${String(new URLSearchParams(query))}`, body, contentType)
    refresh()
    return `Dismissed. To show it again: shoal dismiss ${id} --undo`
  }
  const button = { class: 'small', 'aria-label': `Dismiss ${id}`, onClick: () => attempt(dismiss) }
  return h(
    'li',
    { key: id },
    h('span', null, cause, h('small', null, withCode(remedy))),
    h('button', button, 'Dismiss'),
  )
}

/** Something that the page shows in red. */
export interface RedEntry {
  readonly name: string
  /** Its page. */
  readonly to: string
  readonly word: string
}

const redLine = ({ name, to, word }: RedEntry): JSX.Element =>
  h('li', { key: to + word }, h('span', null, link(to, name), h('small', { class: 'trouble' }, withCode(word))))

interface SummaryProps {
  readonly namespace: string
  /** The node has no quorum, so it cannot know that anything is well. */
  readonly isStale: boolean
  /** Those of the rest of the page. */
  readonly red: readonly RedEntry[]
}

/** The summary. It never says that nothing needs attention while the page has something in red. */
export function Summary({ namespace, isStale, red }: SummaryProps): JSX.Element {
  const protection = useProtection()
  const found = useExplained(namespace, ({ rootProblems, whyAll, sitesIn }, world) => ({
    problems: rootProblems(whyAll([namespace], world)),
    sites: sitesIn(world.surveying([namespace])),
  }))
  const problems = found?.problems ?? []
  const advice = protection.view?.advice.filter((one) => namespace === '' || one.namespace === namespace) ?? []
  const backups = projectsIn(protection, namespace).map(({ data }) => backupHealth(data))
  const failingBackups = projectsIn(protection, namespace)
    .filter(({ data }) => data.some(({ state }) => state === 'failing'))
    .map(({ namespace: name }) => ({ name, to: `/projects/${name}`, word: 'Its backup fails. `shoal why` says why.' }))
  const failingSites = (found?.sites ?? [])
    .filter(({ causes }) => severityOf(causes) === 'broken')
    .map(({ host }) => ({ name: host, to: '/sites', word: 'It is not served.' }))
  // Their cause lies outside the namespace, or has not lasted long enough to count as a problem.
  const unexplained = problems.length > 0 ? [] : [...failingBackups, ...failingSites, ...red]
  const openCount = problems.length + unexplained.length
  const knowsBackups = protection.view !== undefined && protection.trouble === ''

  const tile = (title: JSX.Element | string, health = unknown): JSX.Element =>
    h('div', { class: 'card tally' }, h('h2', null, title), badge(isStale && health.tone === 'good' ? unknown : health))
  const tiles = [
    tile(link('/sites', 'Sites'), found && sitesHealth(found.sites)),
    tile('Backups', knowsBackups ? dataHealth(backups) : unknown),
    tile('To do', found && toDoHealth(openCount, advice.length)),
  ]
  const listed = [...problems.slice(0, maxProblems).map(problemLine), ...unexplained.slice(0, maxProblems).map(redLine)]
  const unlisted = openCount - listed.length
  if (unlisted > 0) listed.push(h('li', null, h('span', null, withCode(`\`shoal why\` lists ${unlisted} more.`))))
  const lines = [...listed, ...advice.map((one) => adviceLine(one, protection.refresh))]
  const nothing = isStale ? 'Nothing was known when the quorum was lost.' : 'Nothing needs your attention.'
  const toDo = card('To do', firstLines(lines, shownProblems) ?? empty(found === undefined ? 'Checking …' : nothing))
  return h(
    Fragment,
    null,
    h('section', { class: 'tallies', 'aria-label': 'Summary' }, tiles),
    h('div', { class: 'summary' }, backupsOfAll(protection, namespace), toDo),
  )
}
