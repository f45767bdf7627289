// An audit event as one line for people. Lines are printed as they come, so the columns have fixed widths. Pure.
import { numberIn, objectIn, stringIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { peerAnnotation } from './peer-logs.ts'

const widths = [20, 12, 28, 8, 13]

/** Whoever sends a request chooses most of what is in an event, and must not steer the reader's terminal. */
const printable = (text: string): string =>
  text.replaceAll(/\p{C}/gu, (character) => `\\u{${character.codePointAt(0)?.toString(16)}}`)

const lineOf = (cells: readonly string[]): string =>
  cells.map((cell, at) => printable(cell).padEnd(widths[at] ?? 0)).join('  ')

/** The names of the columns. */
export const auditHeading = lineOf(['TIME', 'PEER', 'USER', 'VERB', 'ANSWER', 'OBJECT'])

function objectText(event: JsonObject): string {
  const target = objectIn(event, 'objectRef')
  const [resource, name, subresource, namespace] = ['resource', 'name', 'subresource', 'namespace'].map((field) =>
    stringIn(target, field),
  )
  if (resource === '') return stringIn(event, 'requestURI')
  const path = [resource, name, subresource].filter((part) => part !== '').join('/')
  const place = namespace === '' || resource === 'namespaces' ? '' : ` in ${namespace}`
  const command =
    subresource === 'exec' ? new URLSearchParams(stringIn(event, 'requestURI').split('?')[1]).getAll('command') : []
  return `${path}${place}${command.length === 0 ? '' : `: ${command.join(' ')}`}`
}

function answerText(event: JsonObject): string {
  const code = numberIn(event, 'responseStatus', 'code')
  if (code === undefined) return 'received'
  return event['stage'] === 'ResponseStarted' && code < 400 ? `${code} started` : String(code)
}

/** The line. */
export function auditLine(event: JsonObject): string {
  const other = stringIn(event, 'impersonatedUser', 'username')
  const user = `${stringIn(event, 'user', 'username') || '-'}${other === '' ? '' : ` as ${other}`}`
  const time = `${stringIn(event, 'stageTimestamp').slice(0, 19)}Z`
  return lineOf([
    time,
    stringIn(event, 'annotations', peerAnnotation),
    user,
    stringIn(event, 'verb'),
    answerText(event),
    objectText(event),
  ])
}
