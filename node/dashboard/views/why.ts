// Draws the answer of `shoal why` for one object: each cause with its numbers and its remedy, and further in the
// objects behind it.
import { h } from 'preact'
import type { ComponentChild, JSX } from 'preact'
import { isWell, severityOf } from '../shared.ts'
import type { Answer, Cause, Subject } from '../../why/answer.ts'
import { useExplained } from '../explained.ts'
import { anyPageOf, kinds, pageOf } from '../objects.ts'
import { card, link, podLink } from '../parts/pieces.ts'
import { LastLines } from './log.ts'

/** The page of an object of any kind. */
export function pageAbout({ kind: { root, resource }, namespace, name }: Subject): string {
  const own = Object.values(kinds).find((one) => one.root === root && one.resource === resource)
  if (own !== undefined && own !== kinds.events && own !== kinds.endpointSlices) return pageOf(own, namespace, name)
  const [, first, group = ''] = root.split('/')
  return anyPageOf({ group: first === 'apis' ? group : '', resource }, namespace, name)
}

/** Text in which what stands between backquotes is to be typed. */
export const withCode = (text: string): readonly ComponentChild[] =>
  text.split('`').map((part, at) => (at % 2 === 0 ? part : h('code', null, part)))

function nextLink(answer: Answer): JSX.Element {
  const { subject, alike = [], isTold } = answer
  const title = [
    `${subject.kind.kind} `,
    link(pageAbout(subject), subject.name),
    alike.length === 0 ? '' : `, and ${alike.length} more like it`,
  ]
  if (isTold === true) return h('div', { class: 'behind' }, h('p', null, title, ': see above'))
  return h(
    'div',
    { class: 'behind' },
    h('p', null, title),
    isWell(answer) ? h('p', { class: 'quiet' }, answer.well) : undefined,
    causesList(answer),
  )
}

function causeItem(
  { namespace, name }: Subject,
  { code, severity, cause, figures = [], remedy, container, behind = [] }: Cause,
): JSX.Element {
  return h(
    'li',
    { class: severity },
    h('b', { title: code }, cause),
    figures.map((figure) => h('p', { class: 'quiet' }, withCode(figure))),
    remedy === '' ? undefined : h('p', null, withCode(remedy)),
    container === undefined
      ? undefined
      : [
          h(LastLines, { key: `${name}/${container}`, namespace, pod: name, container }),
          h('p', null, link(podLink(namespace, name, 'log'), 'The whole log')),
        ],
    behind.map(nextLink),
  )
}

function causesList({ subject, causes }: Answer): JSX.Element | undefined {
  return causes.length === 0
    ? undefined
    : h(
        'ul',
        { class: 'causes' },
        causes.map((cause) => causeItem(subject, cause)),
      )
}

/** The answer about an object, live; undefined until it is known. */
export function useAnswer(subject: Subject): Answer | undefined {
  const answer = useExplained(pageAbout(subject), ({ why }, world) => why(subject, world))
  return typeof answer === 'object' ? answer : undefined
}

/** What is wrong with an object, to stand before all else on its page. Nothing if all is well. */
export function whyCard(answer: Answer | undefined): JSX.Element | undefined {
  if (answer === undefined || answer.causes.length === 0) return undefined
  const titles = {
    broken: answer.subject.kind.kind === 'Pod' ? 'Why it does not run' : 'What is wrong',
    warning: 'What is wrong',
    waiting: 'What it waits for',
    note: 'Worth knowing',
  }
  return card(titles[severityOf(answer.causes)], causesList(answer))
}
