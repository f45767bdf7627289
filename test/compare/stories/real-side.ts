// The real side of the stories: kube-apiserver, kube-controller-manager and kube-scheduler on this machine's loopback.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { httpTransport, type HttpTransportOptions } from '../../../node/client/http-transport.ts'
import { condaProgram } from '../../support/conda.ts'
import { gates, type RealServer, startRealServer } from '../real-server.ts'
import { Side } from './side.ts'

const loopFlags = [
  '--kubeconfig',
  'kubeconfig',
  '--secure-port',
  '0',
  '--leader-elect=false',
  '--kube-api-qps',
  '500',
  '--kube-api-burst',
  '500',
]

// With the gates of devices the scheduler would wait for kinds that the server does not serve.
const gateFlags = [
  '--feature-gates',
  gates
    .filter((gate) => !gate.startsWith('DRA'))
    .map((gate) => `${gate}=true`)
    .join(','),
]

const controllerFlags = [
  // The Nodes of the stories send no heartbeats.
  '--controllers',
  '*,-node-lifecycle-controller',
  '--root-ca-file',
  'ca.crt',
  '--service-account-private-key-file',
  'tokens.key',
]

function connectionOf(kubeconfig: string): HttpTransportOptions {
  const field = (name: string): string => new RegExp(`${name}: (\\S+)`).exec(kubeconfig)?.[1] ?? ''
  const [ca = '', certificate = '', key = ''] = ['certificate-authority', 'client-certificate', 'client-key'].map(
    (name) => atob(field(`${name}-data`)),
  )
  return { servers: [field('server')], ca, certificate, key }
}

function startLoop(plane: RealServer, program: string, flags: readonly string[]): ChildProcess {
  return spawn('setpriv', ['--pdeathsig', 'KILL', condaProgram(program), ...loopFlags, ...gateFlags, ...flags], {
    cwd: plane.folder,
    stdio: 'ignore',
  })
}

/** Starts kube-controller-manager for a cluster without kubelets. The caller kills it. */
export function startRealControllers(plane: RealServer, ...flags: readonly string[]): ChildProcess {
  return startLoop(plane, 'kube-controller-manager', [...controllerFlags, ...flags])
}

/** The caller stops it. */
export async function startRealSide(): Promise<Side> {
  const plane = await startRealServer()
  const loops = [startRealControllers(plane), startLoop(plane, 'kube-scheduler', [])]
  const transport = httpTransport(connectionOf(readFileSync(plane.kubeconfig, 'utf8')))
  const side = new Side(transport, async () => {
    await Promise.all(loops.filter((loop) => loop.kill('SIGKILL')).map((loop) => once(loop, 'exit')))
    await transport.close()
    await plane.end()
  })
  await side.start()
  return side
}
