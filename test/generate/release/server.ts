// Starts a real API server with the feature gates of a release, and asks it what the sources do not publish as data:
// the names of resources, their columns and field selectors. The server may be older than the release; a kind that it
// has only as alpha or beta answers for the finished one.
import { execFileSync } from 'node:child_process'
import { Agent, request } from 'undici'
import { kubeconfigAccess } from '../../bench/kubeconfig-access.ts'
import { startControlPlane } from '../../bench/parts/control-plane.ts'
import { eventually } from '../../support/eventually.ts'
import type { Row } from '../facts.ts'

/** A running server. */
export interface Server {
  /** Undefined if the server refuses the request as bad, or does not know the path. */
  readonly get: <Answer>(path: string, accept?: string) => Promise<Answer | undefined>
  readonly end: () => Promise<void>
}

/** The flag that turns on what is on in the release and off in the server. */
function gateFlag(gates: readonly Row<'gates'>[]): string {
  const help = execFileSync('kube-apiserver', ['--help'], { encoding: 'utf8' })
  const off = new Set(
    [...help.matchAll(/kube:(\w+)=true\|false \((?:ALPHA|BETA) - default=false\)/g)].map(([, gate]) => gate),
  )
  const turned = gates.filter(({ gate, on }) => on === '1' && off.has(gate))
  return `--feature-gates=${turned.map(({ gate }) => `${gate}=true`).join()}`
}

/** Starts `etcd` and `kube-apiserver` of the PATH. */
export async function startServer(gates: readonly Row<'gates'>[]): Promise<Server> {
  const plane = await startControlPlane({
    replicas: 1,
    controllers: false,
    flags: [gateFlag(gates), '--runtime-config=api/all=true'],
  })
  const { ca, certificate, key } = kubeconfigAccess(plane.kubeconfig)
  const dispatcher = new Agent({ connect: { ca, cert: certificate, key } })
  const origin = `https://${plane.servers[0]?.host}:${plane.servers[0]?.port}`
  const get = async <Answer>(path: string, accept = 'application/json'): Promise<Answer | undefined> => {
    const { statusCode, body } = await request(`${origin}${path}`, { dispatcher, headers: { accept } })
    const text = await body.text()
    if (statusCode === 400 || statusCode === 404) return undefined
    if (statusCode !== 200) throw new Error(`GET ${path}: ${statusCode} ${text}`)
    return JSON.parse(text)
  }
  const end = async (): Promise<void> => {
    await dispatcher.close()
    await plane.end()
  }
  const isReady = async (): Promise<boolean> => {
    // Until it listens, connections are refused.
    const answer = await request(`${origin}/readyz`, { dispatcher }).catch(() => undefined)
    await answer?.body.dump()
    return answer?.statusCode === 200
  }
  await eventually('the API server to be ready', isReady, 60_000).catch(async (error: unknown) => {
    const said = plane.lastWords().join('\n')
    await end()
    throw new Error(`The API server did not start: ${said}`, { cause: error })
  })
  return { get, end }
}
