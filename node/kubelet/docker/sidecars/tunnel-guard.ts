// Watches the tunnel that a sidecar makes in its Pod's network, and puts the guard of routes.ts on it. All that a new
// daemon needs is in that network.
import type { Clock } from '../../../base/clock.ts'
import { runCommand } from '../../../platform/processes.ts'
import type { Runtime } from '../../runtime/types.ts'
import { type PodView, readySandbox, type Tunnel } from '../../view.ts'
import { clusterRoutesScript, guardScript, parseRouting, type Routing, survey } from './routes.ts'
import { possibleTunnelMs, sidecarIn } from './turns.ts'

/** A sidecar adds its routes one by one. They count once they have stayed the same for so long. */
const steadyMs = 2_000
/** A sidecar that has closed its tunnel may make a new one within this time. Then all containers start again. */
const reconnectMs = 30_000
/** How often it looks while a tunnel is expected, and otherwise. The guard itself needs no looking. */
const soonMs = 1_000
const laterMs = 10_000
const commandTimeoutMs = 30_000

/** What the guard needs. */
export interface TunnelGuardDeps {
  readonly clock: Clock
  readonly runtime: Pick<Runtime, 'sandboxPid'>
  /** The IPv4 ranges of Pods and Services. */
  readonly clusterRanges?: readonly string[] | undefined
}

/** See the head of this file. One serves one Pod. */
export class TunnelGuard {
  readonly #deps: TunnelGuardDeps
  /** What the last look found, and since when it is so. */
  #seen = { key: '', sinceMs: 0 }
  #routedSandbox: string | undefined

  constructor(deps: TunnelGuardDeps) {
    this.#deps = deps
  }

  /** Undefined while the Pod has no network. */
  async look(view: PodView): Promise<Tunnel | undefined> {
    const sandbox = readySandbox(view)
    if (sandbox === undefined) return undefined
    const pid = await this.#deps.runtime.sandboxPid(sandbox.id)
    if (pid === undefined) return unknown('the runtime reports no process of the sandbox')
    const found = await inNetwork(pid, ['ip', '-json', '-details', '-batch', '-'], survey)
    if (found.failure !== undefined) return unknown(found.failure)
    const routing = parseRouting(found.output)
    // The address proves that the process ID led to this Pod.
    if (!routing.addresses.includes(view.addresses[0] ?? '')) return unknown('the sandbox does not have its address')
    const sidecar = sidecarIn(view)
    if (sidecar === undefined) return this.#routeCluster(pid, sandbox.id, routing)

    const key = JSON.stringify([sandbox.id, routing.guard, routing.tunnelRoutes])
    if (key !== this.#seen.key) this.#seen = { key, sinceMs: this.#deps.clock.bootMs() }
    const lastedMs = this.#deps.clock.bootMs() - this.#seen.sinceMs
    if (routing.guard === 'open') return { state: 'up', againMs: laterMs }
    if (routing.tunnelRoutes.length > 0 && lastedMs >= steadyMs) {
      const { failure } = await inNetwork(pid, ['sh', '-c', guardScript(routing)])
      return failure === undefined ? { state: 'up', againMs: laterMs } : unknown(failure)
    }
    if (routing.tunnelRoutes.length > 0) return { state: 'starting', againMs: soonMs }
    if (routing.guard === 'closed') return { state: lastedMs < reconnectMs ? 'starting' : 'lost', againMs: soonMs }
    return { state: 'absent', againMs: view.nowMs - sidecar.startedMs <= possibleTunnelMs ? soonMs : laterMs }
  }

  /** Before the sidecar starts, so that its own rules take precedence. */
  async #routeCluster(pid: number, sandboxId: string, { gateway }: Routing): Promise<Tunnel> {
    if (this.#routedSandbox !== sandboxId && gateway !== undefined) {
      const script = clusterRoutesScript(this.#deps.clusterRanges ?? [], gateway)
      const { failure } = await inNetwork(pid, ['sh', '-c', script])
      if (failure !== undefined) return unknown(failure)
      this.#routedSandbox = sandboxId
    }
    return { state: 'absent', againMs: laterMs }
  }
}

const unknown = (reason: string): Tunnel => ({ state: 'unknown', reason, againMs: laterMs })

async function inNetwork(
  pid: number,
  command: readonly string[],
  input = '',
): Promise<{ readonly output: string; readonly failure: string | undefined }> {
  const args = ['-t', String(pid), '-n', ...command]
  const { status, stdout, stderr } = await runCommand('nsenter', args, { input, timeoutMs: commandTimeoutMs })
  const failure = status === 0 ? undefined : stderr.trim() || `no answer within ${commandTimeoutMs / 1000} s`
  return { output: stdout, failure }
}
