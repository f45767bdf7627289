// The edge process as a node's network uses it: its supervisor, connected to the DNS zone and to Ingress.
import type { Startable } from '../base/lifecycle.ts'
import { together } from '../client/informer.ts'
import type { IngressDeps } from '../ingress/proxy/ingress.ts'
import type { FollowedZone } from '../network/dns/followed-zone.ts'
import type { EdgeProcess } from '../network/edge-process.ts'
import { dnsServerPort } from '../objects/services/fixed-addresses.ts'
import type { Program } from '../platform/detached/program.ts'
import { currentPid, edgeDirectory } from './files.ts'
import type { EdgeSettings } from './messages.ts'
import { edgeProgram, EdgeSupervisor, type SupervisorDeps } from './supervisor.ts'

/** What the supervisor and Ingress need of the daemon. */
export type EdgeDeps = Required<SupervisorDeps> & Omit<IngressDeps, 'proxy' | 'acme'>

/** Finds the program of this build. The process starts with `start`. */
export async function openEdge(
  deps: EdgeDeps,
  settings: Omit<EdgeSettings, 'directory' | 'dnsPort'>,
): Promise<EdgeProcess> {
  const program = await edgeProgram({ directory: edgeDirectory, ...settings, dnsPort: dnsServerPort })
  return new NodeEdge(deps, settings.nodeName, program)
}

class NodeEdge extends EdgeSupervisor implements EdgeProcess {
  readonly #deps: EdgeDeps
  readonly #nodeName: string

  constructor(deps: EdgeDeps, nodeName: string, program: Program) {
    super(deps, edgeDirectory, program)
    this.#deps = deps
    this.#nodeName = nodeName
  }

  get pid(): number | undefined {
    return currentPid(edgeDirectory)
  }

  serveZone(zone: FollowedZone): () => void {
    return together(
      zone.follow((news) => this.tell({ kind: 'zone', news })),
      this.tellEach(() => ({ kind: 'zone', news: zone.whole() })),
    )
  }

  closeEntrances(): () => void {
    return this.tellEach(() => ({ kind: 'ingress', order: { kind: 'unwanted' } }))
  }

  async loadRouting(): Promise<() => Startable> {
    const { Ingress } = await import('../ingress/proxy/ingress.ts')
    const { acmeServing } = await import('../acme/model/serving.ts')
    return () => new Ingress({ ...this.#deps, proxy: this.ingress, acme: acmeServing }, this.#nodeName)
  }
}
