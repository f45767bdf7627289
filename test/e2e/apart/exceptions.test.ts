// A real daemon and unexpected exceptions: it survives them and tells of them, unless they are in the store.
import { deepEqual, equal, match } from 'node:assert/strict'
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freshHome, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const root = join(import.meta.dirname, '../../..')

/** Each is put before a text of a source file. */
const bugs = [
  {
    file: 'node/scheduler/cycle.ts',
    before: 'if (cluster.nodes.length === 0)',
    code: `if (pod.metadata.labels?.bug === 'cycle') throw new TypeError('planted in the cycle')
    if (pod.metadata.labels?.bug === 'timer') setTimeout(() => { throw new TypeError('planted in a timer') })`,
  },
  {
    file: 'node/store/row-indexes.ts',
    before: 'for (const [index, byValue] of this.#built)',
    code: "if (keyOf(event).endsWith('/breaks-the-store')) throw new TypeError('planted in the store')",
  },
]

function checkoutWithBugs(): string {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-bugs-'))
  for (const name of ['shoal', 'node', 'protocol', 'package.json', 'package-lock.json']) {
    cpSync(join(root, name), join(folder, name), { recursive: true, preserveTimestamps: true })
  }
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'))
  for (const { file, before, code } of bugs) {
    writeFileSync(join(folder, file), readFileSync(join(root, file), 'utf8').replace(before, `${code}\n${before}`))
  }
  return folder
}

describe('e2e / exceptions', () => {
  let folder: string
  let cluster: TestCluster
  const daemonPid = async (): Promise<number | undefined> => (await cluster.local.pids()).get('peer-1')?.pid
  const runPod = (name: string, bug: string): Promise<string> =>
    cluster.kubectl.ok(['run', name, '--image=busybox', `--labels=bug=${bug}`, '--', 'sleep', '600'])
  const ready = (name: string): Promise<string> =>
    cluster.kubectl.ok(['wait', `pod/${name}`, '--for=condition=Ready', '--timeout=60s'])

  before(async () => {
    folder = checkoutWithBugs()
    cluster = await TestCluster.upFrom(folder, freshHome(), '--peers', '1')
  })
  after(async () => {
    cluster.expectCrashes(/planted/)
    await cluster.purge().finally(() => rmSync(folder, { recursive: true }))
  })

  it('an exception costs one Pod, and is shown by the log, a metric, an event, doctor and why', async () => {
    const pid = await daemonPid()
    await runPod('odd', 'cycle')
    await runPod('other', 'timer')
    await ready('other')
    const told = /Internal error in scheduler \(Pod default\/odd\): TypeError: planted in the cycle/
    await eventually('its event', async () => told.test(await cluster.kubectl.ok(['describe', 'pod/odd'])))
    for (const command of [['why'], ['why', 'pod/odd'], ['doctor']]) {
      match((await cluster.shoal(...command)).stdout, told)
    }
    match((await cluster.shoal('why', 'node/peer-1')).stdout, /planted in a timer/)
    const retried = /shoal_internal_errors_total\{loop="scheduler"\} ([2-9]|\d\d)/
    await eventually('a retry', async () => retried.test(await cluster.kubectl.ok(['get', '--raw', '/metrics'])))
    const logged = new Set(cluster.crashes().map((text) => /planted in \w+ \w+/.exec(text)?.[0]))
    deepEqual(logged, new Set(['planted in the cycle', 'planted in a timer']))

    await cluster.kubectl.ok(['label', 'pod/odd', 'bug-'])
    await ready('odd')
    equal(await daemonPid(), pid)
  })

  it('an exception while an entry is applied ends the daemon', async () => {
    const pid = await daemonPid()
    await cluster.kubectl.run(['create', 'configmap', 'breaks-the-store', '--request-timeout=10s'])
    await eventually('its end', async () => (await daemonPid()) !== pid)
    match(cluster.crashes().join('\n'), /planted in the store.*nobody handled/)
  })
})
