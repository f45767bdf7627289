// Finds crashes and unexpected exceptions in the logs of daemons. A daemon survives the latter and is restarted after
// the former, so a test may notice neither: every harness asks here before it removes its machines.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { exceptionMessage } from '../../../node/base/exceptions.ts'
import type { LocalCluster } from '../../../node/cli/local-cluster.ts'
import { fatalMessage } from '../../../node/telemetry/exception-log.ts'

const messages = [exceptionMessage, fatalMessage].map((message) => `"msg":"${message}"`)
/** Node ends its report of an uncaught exception with its version. */
const endOfReport = /(^|\| )Node\.js v[\d.]+$/
const reportLines = 30
const threadCrash = /the peer cannot go on/
const mistake = /\b(Assertion|Type|Reference)Error\b/

/** What a log says of each crash and exception. */
export function crashesIn(log: string): readonly string[] {
  return log.split('\n').flatMap((line, at, lines) => {
    if (endOfReport.test(line)) return [lines.slice(Math.max(0, at - reportLines), at + 1).join('\n')]
    const isCrash = line.startsWith('FATAL ERROR') || (threadCrash.test(line) && mistake.test(line))
    return isCrash || messages.some((message) => line.includes(message)) ? [line] : []
  })
}

/** The same for all machines of `shoal up`. */
export function crashesOf(cluster: LocalCluster): readonly string[] {
  return cluster.machines.flatMap(({ name }) => {
    const file = join(cluster.machine(name).log, 'daemon.log')
    return existsSync(file) ? crashesIn(readFileSync(file, 'utf8')).map((text) => `the daemon of ${name}: ${text}`) : []
  })
}

/** Throws if there are any. */
export function failOnCrashes(crashes: readonly string[]): void {
  if (crashes.length > 0) throw new Error(`daemons crashed or had internal errors:\n${crashes.join('\n')}`)
}
