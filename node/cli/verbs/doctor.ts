// The verb that says what is wrong: each cause in a sentence, then who sees whom. Its exit status is 1 when something is broken.
import type { DoctorReport, PathsReport } from '../../base/control.ts'
import { natWords, pathWords, roundTripWords } from '../../base/path-words.ts'
import { askDaemon, targetFlags } from '../target.ts'
import { table } from '../table.ts'
import type { Verb } from '../verb.ts'
import { volumeLines } from '../volume-words.ts'

/** Dialling machines that are off takes its time. */
const examineTimeoutMs = 60_000

/** IPv4, UDP and WireGuard: what a Pod's packet grows by on the path. */
const overheadBytes = 60

/** Only a link is measured; through a relay packets are kept small. */
const showPaths = ({ pairs, machines }: PathsReport): readonly string[] => [
  '',
  ...table([['PEER', 'NAT'], ...machines.map((machine) => [machine.name, natWords(machine)])]),
  ...(pairs.length === 0 ? [] : ['', ...table([
    ['BETWEEN', 'AND', 'PATH', 'ROUND TRIP', 'MTU OF THE PATH', 'FOR PODS'],
    ...pairs.map((pair) => [...pair.between, pathWords(pair), roundTripWords(pair), ...(pair.kind === 'none' ? ['-', '-'] : [`${pair.mtu + overheadBytes} or more`, String(pair.mtu)])]),
  ])]),
]

export const doctorVerb: Verb = {
  usage: 'doctor',
  summary: 'what is wrong between the peers: ports, NATs, clocks, keys, versions, packet sizes, copies of volumes, and who sees whom',
  flags: [['--json', 'as JSON'], ...targetFlags],
  examples: ['shoal doctor'],
  run: async (context, _args, flags) => {
    const { findings, views, paths, volumes } = await askDaemon<DoctorReport>(context, flags, { path: '/doctor', timeoutMs: examineTimeoutMs })
    if (flags['json'] === true) context.out(JSON.stringify({ findings, views, paths, volumes }, null, 2))
    else {
      for (const { level, text } of findings) context.out(`${level}: ${text}`)
      if (findings.length === 0) context.out('nothing is wrong')
      context.out('')
      for (const line of table([['PEER', 'ANSWERS', 'SEES', 'MISSES'], ...views.map((view) => [view.name, view.answers ? 'yes' : 'no', view.sees.join(' ') || '-', view.misses.join(' ') || '-'])])) context.out(line)
      for (const line of paths === undefined ? [] : showPaths(paths)) context.out(line)
      for (const line of volumes === undefined ? [] : ['', ...volumeLines(volumes, false)]) context.out(line)
    }
    return findings.some(({ level }) => level === 'broken') ? 1 : 0
  },
}
