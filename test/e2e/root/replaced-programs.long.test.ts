// Programs and libraries are replaced on disk, as by dpkg, under two full peers and a guest that serve a site. All are
// copies of this machine's own, in the folders that the launcher puts first on the nodes' paths.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { chmodSync, copyFileSync, mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Node, Service } from '../../../node/objects/generated/core-v1.ts'
import { type Restart, restartOf } from '../../../node/programs/model/restarts.ts'
import { freshHome, report, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const site = `
apiVersion: v1
kind: Service
metadata: { name: page }
spec: { type: NodePort, selector: { app: page }, ports: [{ port: 8080 }] }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: page }
spec:
  selector: { matchLabels: { app: page } }
  template:
    metadata: { labels: { app: page } }
    spec:
      terminationGracePeriodSeconds: 0
      tolerations: [{ operator: Exists }]
      containers:
      - name: main
        image: busybox
        imagePullPolicy: Never
        command: [sh, -c, 'echo up > /tmp/index.html; exec httpd -f -p 8080 -h /tmp']
`

const output = (script: string): string => execFileSync('sh', ['-c', script], { encoding: 'utf8' }).trim()
const containerd = output('command -v containerd')
const libc = output(`ldd ${containerd} | grep -o '/[^ ]*/libc.so.6'`)

/** Starts and reads its configuration, but does not serve. */
const brokenContainerd = `#!/bin/sh
case "$*" in *--version | *dump) exec ${containerd} "$@" ;; esac
exit 1
`

describe('e2e / programs that are replaced on disk', function () {
  this.timeout(600_000)
  const home = freshHome()
  const bin = join(home, 'debian/usr/bin')
  const lib = join(home, 'debian/usr/lib', basename(join(libc, '..')))
  let cluster: TestCluster
  let port = 0

  function put(folder: string, name: string, write: (file: string) => void): void {
    const file = join(folder, `${name}.dpkg-new`)
    mkdirSync(folder, { recursive: true })
    write(file)
    chmodSync(file, 0o755)
    renameSync(file, join(folder, name))
  }
  const putCopy = (folder: string, source: string): void =>
    put(folder, basename(source), (file) => copyFileSync(source, file))
  const putContainerd = (text: string): void => put(bin, 'containerd', (file) => writeFileSync(file, text))

  const pidsOf = (pattern: string): Promise<readonly string[]> =>
    Promise.all(cluster.names.map((name) => cluster.inside(name, 'sh', '-c', `pgrep -nf '${pattern}' || true`)))
  const runtimes = (): Promise<readonly string[]> => pidsOf('^[^ ]*containerd -c')
  const containers = async (): Promise<readonly unknown[]> =>
    (await cluster.pods('app=page')).map(({ status }) => status?.containerStatuses?.[0]?.containerID)
  const restarts = async (): Promise<readonly (Restart | undefined)[]> =>
    (await cluster.get<{ readonly items: readonly Node[] }>('nodes')).items.map(restartOf)
  const stages = async (): Promise<string> => (await restarts()).map((one) => one?.stage ?? 'none').join()

  /** Waits until every node has other processes than these, and none has anything left to say. */
  async function renewed(now: () => Promise<readonly string[]>, before: readonly string[]): Promise<void> {
    const isNew = async (): Promise<boolean> => (await now()).every((pid, at) => pid !== '' && pid !== before[at])
    // kubectl fails while the daemon that it talks to restarts.
    const isQuiet = async (): Promise<boolean> => (await stages().catch(() => '')) === 'none,none,none'
    await eventually('new processes on all nodes', async () => (await isNew()) && (await isQuiet()), 480_000)
  }

  /** Checks in the logs that no node began before the one before had finished. */
  function assertOneAtATime(sinceMs: number): void {
    const events = cluster.names.flatMap((name) =>
      [...cluster.log(name).matchAll(/^.*?(\d{4}-[\dT:.-]+Z).*a program (is restarted|works after)/gm)].map(
        ([, time = '', what]) => ({ name, atMs: Date.parse(time), what }),
      ),
    )
    const ordered = events.filter(({ atMs }) => atMs >= sinceMs).toSorted((a, b) => a.atMs - b.atMs)
    ok(ordered.length >= 2 * cluster.names.length, JSON.stringify(ordered))
    for (const [at, { name, what }] of ordered.entries())
      if (what === 'is restarted') equal(ordered[at + 1]?.name, name, JSON.stringify(ordered))
  }

  before(async () => {
    putCopy(bin, containerd)
    putCopy(lib, libc)
    cluster = await TestCluster.upIn(home, '--peers', '2', '--guests', '1')
    await cluster.apply(site)
    await eventually('three Pods', async () => (await cluster.readyPods('app=page')).length === 3, 120_000)
    port = (await cluster.get<Service>('service', 'page')).spec?.ports?.[0]?.nodePort ?? 0
    await cluster.serves(['peer-1'], port, 60_000)
  })
  after(() => cluster.purge())

  it('containerd is restarted on one node at a time, and no request fails', async () => {
    const [pids, running, sinceMs, startMs] = [await runtimes(), await containers(), Date.now(), performance.now()]
    const visitors = cluster.requests('peer-1', port)
    putCopy(bin, containerd)
    await renewed(runtimes, pids)
    report('three runtimes', startMs)
    deepEqual((await visitors.stop()).failures, [])
    deepEqual(await containers(), running)
    assertOneAtATime(sinceMs)
  })

  it('a file that does not run is not started, and doctor says why', async () => {
    const pids = await runtimes()
    putContainerd('#!/bin/sh\necho "libc.so.6: version not found" >&2; exit 1\n')
    await eventually('all nodes to hold back', async () => (await stages()) === 'held,held,held', 120_000)
    match((await cluster.shoal('doctor')).stdout, /peer-3: containerd .*restart is held back.*version not found/s)
    deepEqual(await runtimes(), pids)
  })

  it('a version that fails after its restart reaches one node only, until it is replaced', async () => {
    const [pids, running] = [await runtimes(), await containers()]
    putContainerd(brokenContainerd)
    const isStopped = async (): Promise<boolean> => (await stages()).split(',').toSorted().join() === 'failed,held,held'
    await eventually('one node to fail', isStopped, 300_000)
    equal((await runtimes()).filter((pid, at) => pid === pids[at]).length, 2)
    const { status, stdout } = await cluster.shoal('doctor')
    equal(status, 1)
    match(stdout, /containerd [\d.]+ does not work since its restart/)
    match(stdout, /this version does not work on peer-/)

    putCopy(bin, containerd)
    await renewed(runtimes, pids)
    deepEqual(await containers(), running)
  })

  it('the fix of a library reaches the runtime, the daemon and the edge process', async () => {
    const all = async (): Promise<readonly string[]> => [...(await runtimes()), ...(await pidsOf('^shoal-edge'))]
    const [pids, running, sinceMs, startMs] = [await all(), await containers(), Date.now(), performance.now()]
    putCopy(lib, libc)
    await renewed(all, pids)
    report('all programs of three nodes', startMs)
    deepEqual(await containers(), running)
    assertOneAtATime(sinceMs)
    await cluster.serves(['peer-1'], port, 60_000)
  })
})
