// Kubernetes' own control plane on this machine's loopback, to compare with: its programs from the PATH, with the
// settings that they come with.
import { type ChildProcess, spawn } from 'node:child_process'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { testCertificates } from '../../support/identity/test-certificates.ts'
import { Etcd, findProgram } from '../etcd.ts'
import type { Address } from './raw-client.ts'
import { reservePort } from '../../support/network/ports.ts'

const host = '127.0.0.1'
const loopPrograms = ['kube-controller-manager', 'kube-scheduler'] as const

/** Those of a whole control plane's programs that are not in the PATH. */
export function missingPrograms(): readonly string[] {
  return ['etcd', 'kube-apiserver', ...loopPrograms].filter((name) => findProgram(name) === undefined)
}

function programOf(name: string): string {
  const file = findProgram(name)
  if (file === undefined)
    throw new Error(
      `${name} is not in the PATH, and there is nothing to compare with: it is among the server binaries of Kubernetes`,
    )
  return file
}

/** Writes the keys, certificates and the kubeconfig of the server at `port` into a folder. */
async function writeIdentities(folder: string, port: number): Promise<void> {
  const { ca, server, admin } = await testCertificates()
  const data = (text: string): string => Buffer.from(text).toString('base64')
  const kubeconfig = [
    'current-context: bench',
    'contexts:',
    '- name: bench',
    '  context: { cluster: bench, user: bench }',
    'clusters:',
    '- name: bench',
    '  cluster:',
    `    server: https://${host}:${port}`,
    `    certificate-authority-data: ${data(ca)}`,
    'users:',
    '- name: bench',
    '  user:',
    `    client-certificate-data: ${data(admin.cert)}`,
    `    client-key-data: ${data(admin.key)}`,
    '',
  ].join('\n')
  const tokenKey = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({
    type: 'pkcs1',
    format: 'pem',
  })
  const files = {
    kubeconfig,
    'ca.crt': ca,
    'server.crt': server.certificate,
    'server.key': server.key,
    'tokens.key': tokenKey,
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text, { mode: 0o600 })
}

const serverFlags = [
  '--bind-address',
  host,
  '--tls-cert-file',
  'server.crt',
  '--tls-private-key-file',
  'server.key',
  '--client-ca-file',
  'ca.crt',
  '--authorization-mode',
  'Node,RBAC',
  '--service-account-key-file',
  'tokens.key',
  '--service-account-signing-key-file',
  'tokens.key',
  '--service-account-issuer',
  'https://kubernetes.default.svc',
  // It refuses to advertise the loopback, and nobody needs to find it.
  '--service-cluster-ip-range',
  '10.96.0.0/16',
  '--advertise-address',
  '192.0.2.1',
  '--endpoint-reconciler-type',
  'none',
  // As kubeadm starts it.
  '--allow-privileged',
  // Three of them need longer than the usual minute to delete 10,000 Pods.
  '--request-timeout',
  '10m',
]

export interface ControlPlaneShape {
  /** So many API servers, each with a member of etcd. */
  readonly replicas: number
  /** With one controller manager and one scheduler. */
  readonly controllers: boolean
  /** Further flags of the API servers, such as feature gates. */
  readonly flags?: readonly string[]
}

/** What survives the loss of a replica, as three peers do. */
export const threeReplicas: ControlPlaneShape = { replicas: 3, controllers: true }

/** A control plane whose programs have been started; it may not serve yet. */
export interface ControlPlane {
  readonly folder: string
  readonly kubeconfig: string
  readonly servers: readonly (Address & { readonly pid: number })[]
  /** Where the members of etcd listen, as `host:port`. */
  readonly etcdEndpoints: readonly string[]
  /** The last line of each program's log. */
  readonly lastWords: () => readonly string[]
  readonly end: () => Promise<void>
}

/** Throws before it starts anything if a program is missing. */
export async function startControlPlane({
  replicas,
  controllers,
  flags: moreFlags = [],
}: ControlPlaneShape): Promise<ControlPlane> {
  const server = programOf('kube-apiserver')
  const loops = controllers ? loopPrograms.map(programOf) : []
  const etcd = await Etcd.start(replicas)
  const folder = mkdtempSync(join(tmpdir(), 'shoal-bench-kubernetes-'))
  const ports = await Promise.all(Array.from({ length: replicas }, reservePort))
  await writeIdentities(folder, ports[0] ?? 0)
  const children: ChildProcess[] = []
  const start = (file: string, flags: readonly string[]): number => {
    const log = openSync(join(folder, `${children.length}.log`), 'w')
    // A session for each, as the peers have: Linux shares the processors between sessions first. Ctrl-C does not reach
    // it there.
    const child = spawn('setpriv', ['--pdeathsig', 'KILL', file, ...flags], {
      cwd: folder,
      stdio: ['ignore', log, log],
      detached: true,
    })
    closeSync(log)
    children.push(child)
    return child.pid ?? 0
  }
  const servers = ports.map((port, at) => ({
    host,
    port,
    pid: start(server, [
      ...serverFlags,
      ...moreFlags,
      '--secure-port',
      String(port),
      '--etcd-servers',
      `http://${etcd.endpoints[at] ?? ''}`,
    ]),
  }))
  for (const file of loops) start(file, ['--kubeconfig', 'kubeconfig', '--secure-port', '0'])
  const end = async (): Promise<void> => {
    await Promise.all(children.filter((child) => child.kill('SIGKILL')).map((child) => once(child, 'exit')))
    await etcd.end()
    rmSync(folder, { recursive: true, force: true })
  }
  const lastWords = (): readonly string[] =>
    children.map(
      (_, at) =>
        readFileSync(join(folder, `${at}.log`), 'utf8')
          .trimEnd()
          .split('\n')
          .at(-1) ?? '',
    )
  return { folder, kubeconfig: join(folder, 'kubeconfig'), servers, etcdEndpoints: etcd.endpoints, lastWords, end }
}
