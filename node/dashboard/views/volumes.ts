// The data of claims: sizes and the ages of copies in their list, and on the page of one its copies and what is set
// aside, from each of which it can start. All of it is decided in why/claim-data.ts.
import { h } from 'preact'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { ClaimData, Start, VolumeRow } from '../../why/claim-data.ts'
import { send } from '../api.ts'
import { useExplained } from '../explained.ts'
import { duration } from '../health.ts'
import type { Health } from '../health.ts'
import { kinds, pageOf, pathOf } from '../objects.ts'
import type { Claim } from '../objects.ts'
import { ask, attempt } from '../parts/asking.ts'
import { badge, card, empty, link } from '../parts/pieces.ts'
import { bytesText } from '../usage.ts'
import { factsList } from './about.ts'

/** Further copies are shown when somebody asks. */
const shownCopies = 5

/** How the copies of a volume stand. */
export function copyHealth({ copy }: Pick<VolumeRow, 'copy'>): Health {
  if (copy === undefined) return { tone: 'idle', word: 'No copies' }
  const age = copy.ageMs === undefined ? undefined : duration(copy.ageMs)
  if (copy.isOverdue) return { tone: 'bad', word: age === undefined ? 'Overdue' : `Overdue: ${age}` }
  return age === undefined
    ? { tone: 'busy', word: 'None yet' }
    : { tone: copy.problems.length > 0 ? 'busy' : 'good', word: `${age} old` }
}

const patch = ({ metadata }: Claim, body: object): Promise<void> =>
  send('PATCH', pathOf(kinds.claims, metadata.namespace, metadata.name), body, 'application/merge-patch+json')

function askStart(claim: Claim, start: Start, from: string): void {
  const { name } = claim.metadata
  ask({
    title: `Start ${name} from ${from}?`,
    text: start.warning,
    action: 'Start from it',
    danger: true,
    run: async () => {
      await patch(claim, start.patch)
      return `${name} starts from ${from}`
    },
  })
}

const copyWords = ({ age }: Start): string => `the copy of ${age} ago`

interface PartProps {
  readonly claim: Claim
  readonly data: ClaimData
}

function startItem({ claim, data }: PartProps, start: Start, title: string, from: string): JSX.Element {
  const { source, bytes, where, isDamaged, isEarlier } = start
  const details = [bytesText(bytes), `on ${where}`, ...(isEarlier ? ['of an earlier volume'] : []), source]
  return h(
    'li',
    { key: source },
    h('span', null, h('b', { title: start.at }, title), h('small', null, details.join(' · '))),
    isDamaged ? badge({ tone: 'bad', word: 'Damaged' }) : undefined,
    h(
      'button',
      {
        class: 'small',
        disabled: data.cancel !== undefined,
        'aria-label': `Start from this: ${from}`,
        onClick: () => askStart(claim, start, from),
      },
      'Start from this',
    ),
  )
}

function Copies(props: PartProps): JSX.Element | null {
  const [isAll, showAll] = useState(false)
  const { copies } = props.data
  if (copies.length === 0) return null
  const shown = isAll ? copies : copies.slice(0, shownCopies)
  return card(
    `Copies (${copies.length})`,
    h(
      'ul',
      { class: 'lines' },
      shown.map((start) => startItem(props, start, `${start.age} ago`, copyWords(start))),
    ),
    copies.length <= shownCopies
      ? undefined
      : h(
          'button',
          { class: 'small', 'aria-expanded': isAll, onClick: () => showAll(!isAll) },
          isAll ? 'Only the newest' : 'All copies',
        ),
  )
}

function setAsideCard(props: PartProps): JSX.Element | undefined {
  const { setAside } = props.data
  if (setAside.length === 0) return undefined
  return card(
    'Set aside',
    h(
      'ul',
      { class: 'lines' },
      setAside.map((start) => startItem(props, start, `Set aside ${start.age} ago`, `the volume on ${start.where}`)),
    ),
    h('p', { class: 'quiet' }, 'It stays until you delete it: ', h('code', null, 'shoal volume discard VOLUME')),
  )
}

function progressLine({ claim, data: { progress, cancel } }: PartProps): JSX.Element | undefined {
  if (cancel === undefined && progress === undefined) return undefined
  const end = (): void =>
    attempt(async () => {
      await patch(claim, cancel ?? {})
      return `${claim.metadata.name} keeps its volume`
    })
  const ended: Health = progress?.state === 'failed' ? { tone: 'bad', word: 'Failed' } : { tone: 'good', word: 'Done' }
  return h(
    'p',
    { class: 'progress', role: 'status' },
    badge(cancel === undefined ? ended : { tone: 'busy', word: 'Under way' }),
    h('span', null, progress?.message ?? 'The cluster has been asked.'),
    cancel === undefined ? undefined : h('button', { class: 'small', onClick: end }, 'Cancel'),
  )
}

function askMove({ claim, data }: PartProps): void {
  const { name } = claim.metadata
  ask({
    title: `Move ${name} off ${data.peer}?`,
    action: 'Move',
    danger: false,
    text: 'Its data is copied while its Pods run. They stop for the last changes, and start on the other machine. Nothing is lost.',
    run: async () => {
      await patch(claim, data.move)
      return `${name} moves to another machine`
    },
  })
}

/**
 * From a machine that lives the data itself can go, so the button that loses the last minutes is only for one that is
 * gone.
 */
function wayElsewhere(props: PartProps): JSX.Element | undefined {
  const { claim, data } = props
  if (!data.isPeerGone) return h('p', null, h('button', { onClick: () => askMove(props) }, 'Move to another machine'))
  const newest = data.copies.find(({ isDamaged, isEarlier }) => !isDamaged && !isEarlier)
  if (newest === undefined) return undefined
  return h(
    'p',
    null,
    h(
      'button',
      { class: 'primary', onClick: () => askStart(claim, newest, copyWords(newest)) },
      'Start on another machine',
    ),
  )
}

function dataCard(props: PartProps): JSX.Element {
  const { claim, data } = props
  const { peer, isPeerGone, sizeBytes, copy, cancel } = data
  const hint = `kubectl annotate pvc -n ${claim.metadata.namespace} ${claim.metadata.name} shoal.dev/copies=2`
  return card(
    'Data',
    h(
      'div',
      { class: 'stack' },
      factsList([
        [
          'Lies on',
          [
            link(pageOf(kinds.nodes, '', peer), peer),
            ' ',
            isPeerGone ? badge({ tone: 'bad', word: 'Gone' }) : undefined,
          ],
        ],
        ['Holds', bytesText(sizeBytes)],
        ['Newest copy', badge(copyHealth(data))],
        ...(copy === undefined
          ? []
          : [['Copied', `every ${duration(copy.everyMs)} to ${copy.holders.join(', ') || 'nobody'}`] as const]),
      ]),
      copy === undefined && !isPeerGone
        ? h(
            'p',
            { class: 'quiet' },
            'This data is lost with its machine. To keep copies on others: ',
            h('code', null, hint),
          )
        : undefined,
      progressLine(props),
      cancel === undefined ? wayElsewhere(props) : undefined,
    ),
  )
}

/** The cards about a claim's data; none for other storage. */
export function ClaimCards({ claim }: { readonly claim: Claim }): JSX.Element | null {
  const { namespace = '', name } = claim.metadata
  const data = useExplained(`data ${namespace}/${name}`, (code, world) => code.claimDataOf(namespace, name, world))
  if (data === undefined) return null
  if (data === 'hidden')
    return card('Data', empty('You may not read its volume, so its size and its copies are not shown.'))
  return h(
    'div',
    { class: 'stack' },
    dataCard({ claim, data }),
    h(Copies, { claim, data }),
    setAsideCard({ claim, data }),
  )
}
