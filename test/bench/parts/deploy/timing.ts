// Times one deployment as its user and a visitor see it, in the same way for Docker Compose and for Shoal.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { eventually } from '../../../support/eventually.ts'
import { port } from './project.ts'

const timeoutMs = 60_000

/** Where the project is deployed, and how. */
export interface Target {
  /** A process in the network of the machine. */
  readonly pid: number
  readonly address: string
  /** Runs the command to its end. */
  readonly deploy: () => Promise<unknown>
  /** Whether the old container is gone. */
  readonly isSettled: () => Promise<boolean>
}

/** Times are in seconds from the start of the command. */
export interface Timing {
  /** Until the first response of the new version. */
  readonly served: number
  /** Until no other response follows. */
  readonly switched: number
  readonly returned: number
  readonly failedRequests: number
}

/** Deploys the version that serves `page`. */
export async function timeDeployment(target: Target, page: string): Promise<Timing> {
  const command = [process.execPath, join(import.meta.dirname, 'visitor.ts'), `http://${target.address}:${port}/`]
  const visitor = spawn('nsenter', ['-t', String(target.pid), '-n', ...command], { stdio: ['pipe', 'pipe', 'inherit'] })
  const closed = once(visitor, 'close')
  const visits: { readonly body: string; readonly atMs: number }[] = []
  createInterface({ input: visitor.stdout }).on('line', (body) => visits.push({ body, atMs: performance.now() }))
  const lastBody = (): string => visits.at(-1)?.body ?? ''
  try {
    await eventually('the old version to be served', () => lastBody() !== '', timeoutMs)
    const startMs = performance.now()
    const secondsAt = (atMs = Number.NaN): number => (atMs - startMs) / 1000
    await target.deploy()
    const returned = secondsAt(performance.now())
    await eventually('the old container to be gone', target.isSettled, timeoutMs)
    await eventually('the new version to be served', () => lastBody() === page, timeoutMs)
    visitor.stdin.end()
    await closed
    const responses = visits.filter(({ body }) => body !== '')
    const lastOld = responses.findLastIndex(({ body }) => body !== page)
    return {
      served: secondsAt(responses.find(({ body }) => body === page)?.atMs),
      switched: secondsAt(responses[lastOld + 1]?.atMs),
      returned,
      failedRequests: visits.filter(({ body, atMs }) => body === '' && atMs >= startMs).length,
    }
  } finally {
    visitor.kill()
  }
}
