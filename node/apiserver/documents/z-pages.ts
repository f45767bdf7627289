// `/statusz` and `/flagz`: since when this daemon runs, and with which options. They are text for people, or JSON for
// who asks for that form by name. Source: Kubernetes documentation, "Kubernetes z-pages".
import { timestamp } from '../../base/clock.ts'
import { newestRelease, type Release, versionOf } from '../../base/releases.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { Answer } from '../call.ts'

/** What the pages tell. */
export interface DaemonFacts {
  readonly startedMs: number
  readonly nowMs: number
  readonly release: Release
  /** The options by their flags, without secrets. */
  readonly flags: { readonly [flag: string]: string }
}

const component = 'kube-apiserver'
const group = 'config.k8s.io'
const forPeople =
  'Warning: This endpoint is not meant to be machine parseable, has no formatting compatibility guarantees and is for debugging purposes only.'
const paths = ['/flagz', '/healthz', '/livez', '/metrics', '/readyz', '/statusz', '/version']

function page(kind: 'Statusz' | 'Flagz', accept: string, fields: JsonObject, lines: readonly string[]): Answer {
  const asked = accept
    .split(',')
    .map((range) => range.split(';').map((part) => part.trim()))
    .find((parts) => parts.includes(`as=${kind}`) && parts.includes(`g=${group}`))
  const version = ['v1beta1', 'v1alpha1'].find((known) => asked?.includes(`v=${known}`))
  if (version !== undefined)
    return {
      kind: 'value',
      code: 200,
      value: { kind, apiVersion: `${group}/${version}`, metadata: { name: component }, ...fields },
    }
  const text = ['', `${component} ${kind.toLowerCase()}`, forPeople, '', ...lines, ''].join('\n')
  return { kind: 'text', code: 200, contentType: 'text/plain; charset=utf-8', text }
}

/** The emulation version is the release that the cluster speaks. */
export function statusz({ startedMs, nowMs, release }: DaemonFacts, accept: string): Answer {
  const uptimeSeconds = Math.max(0, Math.floor((nowMs - startedMs) / 1000))
  const startTime = timestamp(startedMs)
  const binaryVersion = versionOf(newestRelease).slice(1)
  const up = `${Math.floor(uptimeSeconds / 3600)} hr ${Math.floor(uptimeSeconds / 60) % 60} min ${uptimeSeconds % 60} sec`
  const lines = [
    `Started: ${startTime}`,
    `Up: ${up}`,
    `Binary version: ${binaryVersion}`,
    `Emulation version: ${release}`,
    `Paths: ${paths.join(' ')}`,
  ]
  return page(
    'Statusz',
    accept,
    { startTime, uptimeSeconds, goVersion: '', binaryVersion, emulationVersion: release, paths },
    lines,
  )
}

/** The flags are Shoal's own. */
export function flagz({ flags }: DaemonFacts, accept: string): Answer {
  return page(
    'Flagz',
    accept,
    { flags },
    Object.entries(flags)
      .map(([flag, value]) => `${flag}=${value}`)
      .sort(),
  )
}
