// Times and durations: how they are written, and what of a calendar they name in a zone. Source: the CEL language
// definition, "Timestamps" and "Duration"; RFC 3339; Go's notation of durations.
import { goDurationNs } from '../base/durations.ts'
import { global, method } from './functions.ts'
import type { Overload } from './functions.ts'
import { CelError, Duration, Timestamp } from './values.ts'

const second = 1_000_000_000n

const times = /^(\d{4})-(\d\d)-(\d\d)[Tt](\d\d):(\d\d):(\d\d)(?:\.(\d+))?(?:[Zz]|([+-])(\d\d):(\d\d))$/

/** Reads a time in the notation of RFC 3339. */
export function timestampOf(text: string): Timestamp {
  const found = times.exec(text)
  const fail = (): CelError => new CelError(`invalid timestamp "${text}"`)
  if (found === null) throw fail()
  const [, year, month, day, hour, minute, seconds, fraction = '', sign, zoneHours = '0', zoneMinutes = '0'] = found
  const date = new Date(0)
  date.setUTCFullYear(Number(year), Number(month) - 1, Number(day))
  if (
    date.getUTCMonth() !== Number(month) - 1 ||
    date.getUTCDate() !== Number(day) ||
    Number(hour) > 23 ||
    Number(minute) > 59 ||
    Number(seconds) > 59
  )
    throw fail()
  const offset = BigInt(Number(zoneHours) * 3600 + Number(zoneMinutes) * 60) * (sign === '-' ? -1n : 1n)
  const clock = BigInt(Number(hour) * 3600 + Number(minute) * 60 + Number(seconds))
  return new Timestamp(
    (BigInt(date.getTime() / 1000) + clock - offset) * second + BigInt(fraction.slice(0, 9).padEnd(9, '0')),
    Number(offset),
  )
}

/** Reads a duration such as `1h30m` or `-1.5s`. */
export function durationOf(text: string): Duration {
  const ns = goDurationNs(text)
  if (ns === undefined) throw new CelError(`invalid duration "${text}"`)
  return new Duration(ns)
}

const fractionOf = (ns: bigint): string => (ns === 0n ? '' : `.${String(ns).padStart(9, '0').replace(/0+$/, '')}`)

/** Seconds since 1970, rounded down, and the nanoseconds after them. */
function split({ ns }: Timestamp): { readonly seconds: bigint; readonly rest: bigint } {
  const rest = ((ns % second) + second) % second
  return { seconds: (ns - rest) / second, rest }
}

export function showTimestamp(time: Timestamp): string {
  const { seconds, rest } = split(time)
  const { offset } = time
  const minutes = Math.abs(offset) / 60
  const zone =
    offset === 0
      ? 'Z'
      : `${offset < 0 ? '-' : '+'}${String(Math.floor(minutes / 60)).padStart(2, '0')}:${String(minutes % 60).padStart(2, '0')}`
  return `${new Date((Number(seconds) + offset) * 1000).toISOString().replace(/^\+00/, '').slice(0, 19)}${fractionOf(rest)}${zone}`
}

export function showDuration({ ns }: Duration): string {
  const size = ns < 0n ? -ns : ns
  return `${ns < 0n ? '-' : ''}${size / second}${fractionOf(size % second)}s`
}

const zones = new Map<string, Intl.DateTimeFormat>()
/** Names of zones come from users' expressions. */
const zonesMost = 100

/** The time as a calendar of the zone shows it, in the fields that a Date has for UTC. */
function inZone(time: Timestamp, zone: string): Date {
  const ms = Number(split(time).seconds) * 1000
  const offset = /^([+-]?)(\d\d):(\d\d)$/.exec(zone)
  if (offset !== null)
    return new Date(ms + (offset[1] === '-' ? -1 : 1) * (Number(offset[2]) * 60 + Number(offset[3])) * 60_000)
  if (zone === '' || zone === 'UTC') return new Date(ms)
  let format = zones.get(zone)
  if (format === undefined) {
    try {
      format = new Intl.DateTimeFormat('en-US', {
        timeZone: zone,
        hourCycle: 'h23',
        year: 'numeric',
        month: 'numeric',
        day: 'numeric',
        hour: 'numeric',
        minute: 'numeric',
        second: 'numeric',
        era: 'short',
      })
    } catch {
      throw new CelError(`unknown time zone ${zone}`)
    }
    if (zones.size >= zonesMost) zones.clear()
    zones.set(zone, format)
  }
  const parts = Object.fromEntries(format.formatToParts(new Date(ms)).map(({ type, value }) => [type, Number(value)]))
  const shown = new Date(0)
  shown.setUTCFullYear(parts['year'] ?? 1970, (parts['month'] ?? 1) - 1, parts['day'])
  shown.setUTCHours(parts['hour'] ?? 0, parts['minute'], parts['second'])
  return shown
}

const dayOfYear = (date: Date): number => {
  const first = new Date(0)
  first.setUTCFullYear(date.getUTCFullYear(), 0, 1)
  return Math.floor((date.getTime() - first.getTime()) / 86_400_000)
}

const fields: { readonly [name: string]: (date: Date) => number } = {
  getFullYear: (date) => date.getUTCFullYear(),
  getMonth: (date) => date.getUTCMonth(),
  getDayOfYear: dayOfYear,
  getDate: (date) => date.getUTCDate(),
  getDayOfMonth: (date) => date.getUTCDate() - 1,
  getDayOfWeek: (date) => date.getUTCDay(),
  getHours: (date) => date.getUTCHours(),
  getMinutes: (date) => date.getUTCMinutes(),
  getSeconds: (date) => date.getUTCSeconds(),
}

const parts: { readonly [name: string]: bigint } = {
  getHours: 3600n * second,
  getMinutes: 60n * second,
  getSeconds: second,
}

export const timeFunctions: readonly Overload[] = [
  ...Object.entries(fields).flatMap(([name, field]) => [
    method(name, ['timestamp'], 'int', (time) => BigInt(field(inZone(time, '')))),
    method(name, ['timestamp', 'string'], 'int', (time, zone) => BigInt(field(inZone(time, zone)))),
  ]),
  method('getMilliseconds', ['timestamp'], 'int', (time) => split(time).rest / 1_000_000n),
  method('getMilliseconds', ['timestamp', 'string'], 'int', (time) => split(time).rest / 1_000_000n),
  ...Object.entries(parts).map(([name, unit]) => method(name, ['duration'], 'int', ({ ns }) => ns / unit)),
  method('getMilliseconds', ['duration'], 'int', ({ ns }) => ns / 1_000_000n),
  global('timestamp', ['string'], 'timestamp', timestampOf),
  global('timestamp', ['int'], 'timestamp', (seconds) => new Timestamp(seconds * second)),
  global('timestamp', ['timestamp'], 'timestamp', (time) => time),
  global('duration', ['string'], 'duration', durationOf),
  global('duration', ['int'], 'duration', (ns) => new Duration(ns)),
  global('duration', ['duration'], 'duration', (duration) => duration),
  global('_+_', ['timestamp', 'duration'], 'timestamp', (time, { ns }) => new Timestamp(time.ns + ns)),
  global('_+_', ['duration', 'timestamp'], 'timestamp', ({ ns }, time) => new Timestamp(time.ns + ns)),
  global('_+_', ['duration', 'duration'], 'duration', (a, b) => new Duration(a.ns + b.ns)),
  global('_-_', ['timestamp', 'timestamp'], 'duration', (a, b) => new Duration(a.ns - b.ns)),
  global('_-_', ['timestamp', 'duration'], 'timestamp', (time, { ns }) => new Timestamp(time.ns - ns)),
  global('_-_', ['duration', 'duration'], 'duration', (a, b) => new Duration(a.ns - b.ns)),
  global('-_', ['duration'], 'duration', ({ ns }) => new Duration(-ns)),
]
