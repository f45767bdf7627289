// Removes from an explanation what must not leave the cluster: the output of programs, and credentials. Pure.
import { maxLineLength } from './limits.ts'

/** Details that Shoal wrote itself, from names and numbers. */
const ownDetails = [
  /^it ended with status \d+( at once| after \d+ s)?/,
  /^it used more memory than it may( \(\w+\))?/,
  /^(Liveness|Readiness|Startup) probe failed/,
  /^(secret|configmap) "[\w.-]+" not found/i,
]

/**
 * The cause up to its first colon, and what follows only if it is known to be harmless. After the colon come
 * termination messages, the output of probes and hooks, and commands with their variables expanded.
 */
export function withoutOutput(cause: string): string {
  const [summary = '', ...rest] = cause.split(': ')
  if (summary === 'No Node can take it') return cause
  const [detail] = ownDetails.flatMap((pattern) => pattern.exec(rest.join(': '))?.[0] ?? [])
  return detail === undefined ? summary : `${summary}: ${detail}`
}

/** One line of bounded length, without control characters, and without the credentials and queries of URLs. */
export function safeLine(text: string): string {
  const line = text
    .replaceAll(/:\/\/\S*/g, (url) => url.replace(/^:\/\/.*@/, '://').replace(/\?.*/, ''))
    .replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+/gu, ' ')
  return (line.length > maxLineLength ? `${line.slice(0, maxLineLength - 3)}...` : line).toWellFormed()
}
