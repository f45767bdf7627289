// The text of a notification, and its form for each type of receiver. Text travels only in JSON bodies, and each form
// turns markup and mentions off. Pure.
import { timestamp } from '../../base/clock.ts'
import { shortDuration } from '../../objects/times.ts'
import { counted } from '../../why/words.ts'
import type { Incident } from './history.ts'
import type { News } from './plan.ts'
import { titleOf } from './problem.ts'
import { safeLine } from './redaction.ts'

/** One notification. */
export interface Message {
  readonly status: 'problem' | 'resolved' | 'test'
  /** The peer that sends it. */
  readonly sender: string
  readonly title: string
  readonly text: string
  readonly incidents: readonly Incident[]
}

/** Further incidents are counted. With a title it fits Discord's 2,000 characters, and ntfy's 4,096 bytes. */
const maxTextBytes = 1_600
const maxTitleLength = 150

const utcText = (ms: number): string => `${timestamp(ms).slice(0, 16).replace('T', ' ')} UTC`

/** An incident for people: a heading with its times, then its cause, and the remedy while it lasts. */
export function incidentLines(incident: Incident, timeText: (ms: number) => string): readonly string[] {
  const { problem, fromMs, toMs, relapses } = incident
  const span =
    toMs === undefined
      ? `since ${timeText(fromMs)}`
      : `from ${timeText(fromMs)} to ${timeText(toMs)} (${shortDuration(toMs - fromMs)})`
  const details = [
    problem.cause,
    problem.affects.length === 0 ? '' : `Affects ${problem.affects.join(', ')}`,
    relapses === 0 ? '' : `It came back ${counted(relapses, 'time')}`,
    toMs === undefined ? problem.remedy : '',
  ]
  const indented = details.filter((line) => line !== '').map((line) => `  ${line}`)
  return [`${titleOf(problem)}, ${span}`, ...indented].map(safeLine)
}

/** The likeliest cause comes first: nodes, then what was told already, and sites last. */
function byImportance(a: Incident, b: Incident): number {
  const rankOf = ({ problem }: Incident): number => Number(problem.namespace !== '') + Number(problem.isEffect)
  const isNew = ({ told }: Incident): number => Number(told.length === 0)
  const isNode = ({ problem }: Incident): number => Number(problem.kind === 'Node')
  return isNode(b) - isNode(a) || isNew(a) - isNew(b) || rankOf(a) - rankOf(b)
}

function textOf(incidents: readonly Incident[]): string {
  let text = ''
  for (const [shown, incident] of incidents.entries()) {
    const mark = incident.toMs === undefined ? '' : 'Resolved: '
    const longer = `${text}${mark}${incidentLines(incident, utcText).join('\n')}\n\n`
    const isTooLong = shown > 0 && new TextEncoder().encode(longer).length > maxTextBytes
    if (isTooLong) return `${text}And ${incidents.length - shown} more.\n\n`
    text = longer
  }
  return text
}

/** The message with these news. */
export function messageFor({ started, resolved }: News, sender: string): Message {
  const isProblem = started.length > 0
  const incidents = [...started.toSorted(byImportance), ...resolved.toSorted(byImportance)]
  const [headline] = incidents.map(({ problem }) => `${titleOf(problem)}: ${problem.cause}`)
  const title = safeLine(`${isProblem ? 'Problem' : 'Resolved'}: ${headline}`).slice(0, maxTitleLength)
  return {
    status: isProblem ? 'problem' : 'resolved',
    sender,
    title: title.toWellFormed() + (incidents.length > 1 ? ` (and ${incidents.length - 1} more)` : ''),
    text: `${textOf(incidents)}Sent by Shoal on ${sender}. Details: shoal why${isProblem ? '' : ' --since 1d'}`,
    incidents,
  }
}

/** What `shoal notify test` sends. */
export const testMessage = (sender: string): Message => ({
  status: 'test',
  sender,
  title: 'Test notification from Shoal',
  text: `This receiver works. Sent by Shoal on ${sender}.`,
  incidents: [],
})

/** Nothing in a code block is markup, a link or a mention. Only a backtick could end it. */
const codeBlock = ({ title, text }: Message): string => {
  const content = `${title}\n\n${text}`.replaceAll('`', "'")
  return ['```', content, '```'].join('\n')
}

const slackEscaped = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')

/** An incident for programs: in a webhook, and in `shoal why --since --json`. */
export function incidentJson({ problem, fromMs, toMs }: Incident): object {
  const { key: id, code = null, kind, namespace, name, cause, remedy, affects } = problem
  const until = toMs === undefined ? null : timestamp(toMs)
  return { id, code, kind, namespace, name, cause, remedy, affects, since: timestamp(fromMs), until }
}

const plainBody = ({ incidents, ...message }: Message): object => ({
  version: 1,
  ...message,
  problems: incidents.map(incidentJson),
})

/** Where to post which JSON for a receiver of this type and URL. */
export function postFor(type: string, url: URL, message: Message): { readonly url: URL; readonly body: object } {
  switch (type) {
    case 'ntfy': {
      // ntfy takes JSON at its root, with the topic inside.
      const topic = url.pathname.split('/').at(-1)
      const look = message.status === 'problem' ? { priority: 4, tags: ['warning'] } : { tags: ['white_check_mark'] }
      return {
        url: new URL(`.${url.search}`, url),
        body: { topic, title: message.title, message: message.text, ...look },
      }
    }
    case 'slack':
      return { url, body: { text: slackEscaped(codeBlock(message)), unfurl_links: false, unfurl_media: false } }
    case 'discord':
      return { url, body: { content: codeBlock(message), allowed_mentions: { parse: [] } } }
    default:
      return { url, body: plainBody(message) }
  }
}
