// Clusters whose machines have wall clocks of their own, by Debian's libfaketime: OpenSSL and all threads see them.
// Boot-time clocks stay true, and so does the time of Go programs: kubectl, containerd and the Pods. No real clock is
// set.
import { existsSync, readdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestCluster } from './cluster.ts'

/** In each machine's own /var/lib. */
const clockFile = 'faked-clock'

function library(): string {
  const found = readdirSync('/usr/lib')
    .map((folder) => join('/usr/lib', folder, 'faketime/libfaketimeMT.so.1'))
    .find((path) => existsSync(path))
  if (found === undefined) throw new Error('libfaketime is missing: apt-get install faketime')
  return found
}

async function withVariables<T>(variables: { readonly [name: string]: string }, start: () => Promise<T>): Promise<T> {
  const all = {
    ...variables,
    LD_PRELOAD: library(),
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
    FAKETIME_FORCE_MONOTONIC_FIX: '0',
    NO_FAKE_STAT: '1',
  }
  Object.assign(process.env, all)
  try {
    return await start()
  } finally {
    for (const name of Object.keys(all)) Reflect.deleteProperty(process.env, name)
  }
}

/** The machines that `start` starts have clocks that `setClock` can set. */
export const withOwnClocks = <T>(start: () => Promise<T>): Promise<T> =>
  withVariables({ FAKETIME_TIMESTAMP_FILE: `/var/lib/${clockFile}`, FAKETIME_CACHE_DURATION: '1' }, start)

/** All that `start` starts is so many days ahead for as long as it runs; behind if negative. */
export const withClocksOff = <T>(days: number, start: () => Promise<T>): Promise<T> =>
  withVariables({ FAKETIME: `${days < 0 ? '' : '+'}${days}d` }, start)

/** Within two seconds, the machine's clock is so far ahead. */
export function setClock(cluster: TestCluster, name: string, aheadMs: number): void {
  const path = join(cluster.local.machine(name).lib, clockFile)
  writeFileSync(`${path}.part`, `${aheadMs < 0 ? '' : '+'}${Math.round(aheadMs / 1000)}\n`)
  renameSync(`${path}.part`, path)
}

/** A Pod on this Node that says that it has begun, and has the token of its service account. */
export const podOn = (node: string, name = node): string => `
apiVersion: v1
kind: Pod
metadata: { name: ${name} }
spec:
  nodeName: ${node}
  terminationGracePeriodSeconds: 0
  containers: [{ name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sh, -c, 'echo begun; exec sleep infinity'] }]
---`

/** Whether the API takes the token that lies in this Pod; false also while the Pod cannot be entered. */
export async function hasGoodToken(cluster: TestCluster, pod: string): Promise<boolean> {
  const { stdout: token } = await cluster.kubectl.run([
    'exec',
    pod,
    '--',
    'cat',
    '/var/run/secrets/kubernetes.io/serviceaccount/token',
  ])
  const review = JSON.stringify({ apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', spec: { token } })
  return (
    (await cluster.kubectl.run(['create', '-f', '-', '-o', 'jsonpath={.status.authenticated}'], review)).stdout ===
    'true'
  )
}

/** By how many days, rounded, the time stamp is off that a new object gets; undefined if none can be made. */
export async function stampDaysOff(cluster: TestCluster): Promise<number | undefined> {
  const object = JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { generateName: 'stamp-' } })
  const { status, stdout } = await cluster.kubectl.run(
    ['create', '--validate=false', '-f', '-', '-o', 'jsonpath={.metadata.creationTimestamp}'],
    object,
  )
  return status === 0 ? Math.round((Date.parse(stdout) - Date.now()) / 86_400_000) + 0 : undefined
}
