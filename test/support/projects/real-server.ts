// A real kube-apiserver that judges converted objects: server-side apply as a dry run, with strict validation of
// fields.
import { readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { Agent, request } from 'undici'
import type { ProjectObject } from '../../../node/deploy/convert/types.ts'
import { startControlPlane } from '../../bench/parts/control-plane.ts'
import { condaProgram } from '../conda.ts'
import { eventually } from '../eventually.ts'

export interface RealServer {
  /** What the server has against the objects, its warnings too. */
  readonly objections: (objects: readonly ProjectObject[]) => Promise<readonly string[]>
  readonly end: () => Promise<void>
}

function pathOf({ apiVersion, kind, metadata }: ProjectObject): string {
  const plural = kind.toLowerCase().replace(/y$/, 'ie').replace(/s$/, 'se')
  const group = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`
  return `${group}${kind === 'Namespace' ? '' : `/namespaces/${metadata.namespace}`}/${plural}s/${metadata.name}`
}

/** Starts etcd and the server on the loopback. */
export async function startRealServer(): Promise<RealServer> {
  process.env['PATH'] = `${dirname(condaProgram('kube-apiserver'))}:${process.env['PATH']}`
  const plane = await startControlPlane({ replicas: 1, controllers: false })
  const kubeconfig = readFileSync(plane.kubeconfig, 'utf8')
  const pem = (key: string): Buffer =>
    Buffer.from(new RegExp(`${key}-data: (.*)`).exec(kubeconfig)?.[1] ?? '', 'base64')
  const dispatcher = new Agent({
    connect: { ca: pem('certificate-authority'), cert: pem('client-certificate'), key: pem('client-key') },
  })
  const origin = `https://127.0.0.1:${plane.servers[0]?.port}`
  const end = async (): Promise<void> => {
    await dispatcher.destroy()
    await plane.end()
  }
  const isReady = (): Promise<boolean> =>
    request(`${origin}/readyz`, { dispatcher }).then(
      async ({ body }) => (await body.text()) === 'ok',
      () => false,
    )
  await eventually('kube-apiserver is ready', isReady, 240_000).catch(async (error: unknown) => {
    await end()
    throw error
  })
  const judge = async (object: ProjectObject): Promise<readonly string[]> => {
    // Nothing can be tried in a namespace that does not exist.
    const query = `fieldManager=test&force=true&fieldValidation=Strict${object.kind === 'Namespace' ? '' : '&dryRun=All'}`
    const options = {
      dispatcher,
      method: 'PATCH',
      headers: { 'content-type': 'application/apply-patch+yaml' },
      body: JSON.stringify(object),
    }
    const { statusCode, headers, body } = await request(`${origin}${pathOf(object)}?${query}`, options)
    const answer = await body.text()
    return [...(statusCode < 300 ? [] : [answer]), ...[headers['warning'] ?? []].flat()].map(
      (text) => `${object.kind} ${object.metadata.name}: ${text}`,
    )
  }
  const objections = async (objects: readonly ProjectObject[]): Promise<readonly string[]> => {
    const found: string[] = []
    for (const object of objects) found.push(...(await judge(object)))
    return found
  }
  return { objections, end }
}
