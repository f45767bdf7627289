// The lines of `shoal doctor` about single points of failure. Remedies repeat, so they are numbered and printed once.
import type { AvailabilityReport, Effect, Exposure, Reason, Risk } from '../../base/availability.ts'
import { someOf } from '../../base/many.ts'
import { plainLine } from '../pod-words.ts'

const effectWords: { readonly [effect in Effect]: string } = {
  stops: 'stops serving until it is back',
  failsOver: 'fails over',
  changesStop: 'only changes stop',
}

/** Without --verbose: so many hosts and sites, risks of each, and reasons of each risk. */
const maxShown = 4

const indented = (lines: readonly string[]): readonly string[] => lines.map((line) => `  ${line}`)

/** Each host and site with the failures that affect it, and then the remedies. */
export function availabilityLines({ hosts, sites }: AvailabilityReport, isVerbose: boolean): readonly string[] {
  const remedies: string[] = []
  const named = (names: readonly string[]): string => (isVerbose ? names.join(', ') : someOf(names))

  function first<T>(all: readonly T[], linesOf: (one: T) => readonly string[]): readonly string[] {
    if (isVerbose || all.length <= maxShown) return all.flatMap(linesOf)
    return [...all.slice(0, maxShown).flatMap(linesOf), `and ${all.length - maxShown} more (--verbose lists them)`]
  }

  function reasonLines({ text, remedy }: Reason): readonly string[] {
    if (remedy === undefined) return [text]
    if (!remedies.includes(remedy)) remedies.push(remedy)
    return [`${text} [${remedies.indexOf(remedy) + 1}]`]
  }

  function riskLines({ machines, lines, effect, reasons }: Risk): readonly string[] {
    const failures = [...machines, ...lines.map((site) => `the line of ${site}`)]
    const title = `without ${failures.length > 1 ? 'one of ' : ''}${named(failures)}: ${effectWords[effect]}`
    return [title, ...indented(first(reasons, reasonLines))]
  }

  const exposureLines =
    (kind: string) =>
    ({ names, risks, unknown }: Exposure): readonly string[] => {
      const lines = [...first(unknown, (text) => [`not judged: ${text}`]), ...first(risks, riskLines)]
      const title = `${kind}${names.length > 1 ? 's' : ''} ${named(names)}`
      return lines.length === 0 ? [`${title}: survives any one`] : [title, ...indented(lines)]
    }

  const exposures = [...first(hosts, exposureLines('host')), ...first(sites, exposureLines('site'))]
  const notes = remedies.map((remedy, at) => `[${at + 1}] ${remedy}`)
  return ['if one node or line fails:', ...indented([...exposures, ...notes])].map(plainLine)
}
