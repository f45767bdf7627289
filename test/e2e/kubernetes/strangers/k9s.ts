// k9s on a terminal of tmux, which keeps the screen that a person would see.
import { deepEqual } from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { newestRelease } from '../../../../node/base/releases.ts'
import type { TestCluster } from '../../../support/clusters/cluster.ts'
import { condaProgram } from '../../../support/conda.ts'
import { eventually } from '../../../support/eventually.ts'
import { webContainer } from './in-pod.ts'

/** Looks at a Pod, its log and its shell, and at Nodes. */
export async function testK9s(cluster: TestCluster): Promise<void> {
  const folder = join(cluster.home, 'k9s')
  mkdirSync(folder)
  // It would ask the Internet for its latest version.
  writeFileSync(join(folder, 'config.yaml'), 'k9s:\n  skipLatestRevCheck: true\n  refreshRate: 2\n')
  const log = join(folder, 'k9s.log')
  const tmux = (...args: readonly string[]): Promise<string> =>
    cluster.must('tmux', '-S', join(folder, 'tmux'), ...args)
  const type = (...keys: readonly string[]): Promise<string> => tmux('send-keys', ...keys)
  const shows = async (wanted: RegExp): Promise<void> => {
    let screen = ''
    await eventually(
      `${wanted.source} on the screen`,
      async () => wanted.test((screen = await tmux('capture-pane', '-p'))),
      90_000,
    ).catch((error: unknown) => {
      throw new Error(`${String(error)}\n${screen}`)
    })
  }
  await cluster.kubectl.ok(['create', 'namespace', 'watched'])
  const environment = [
    `HOME=${cluster.home}`,
    `K9S_CONFIG_DIR=${folder}`,
    `KUBECONFIG=${cluster.kubeconfig}`,
    `PATH=${dirname(cluster.kubectlPath)}:/usr/bin:/bin`,
  ]
  await tmux(
    'new-session',
    '-d',
    '-x',
    '220',
    '-y',
    '40',
    'env',
    ...environment,
    condaProgram('k9s'),
    '--splashless',
    '-n',
    'watched',
    '--logFile',
    log,
  )
  try {
    await shows(new RegExp(`K8s Rev:\\s+v${newestRelease}\\.`))
    const spec = { terminationGracePeriodSeconds: 0, containers: [webContainer] }
    await cluster.apply(
      JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'seen', namespace: 'watched' }, spec }),
    )
    await shows(/seen\s.*1\/1\s.*Running/)
    await type('l')
    await shows(/serving since/)
    await type('Escape')
    await shows(/seen\s.*Running/)
    await type('s')
    await shows(/\/ #/)
    await type('echo $((6 * 7))-$HOSTNAME', 'Enter')
    await shows(/42-seen/)
    await type('exit', 'Enter')
    await shows(/seen\s.*Running/)
    await type(':nodes', 'Enter')
    await shows(/peer-3\s+Ready/)
    await shows(/MEM:\s+[1-9]\d*%/)
  } finally {
    await tmux('kill-server')
  }
  deepEqual(
    readFileSync(log, 'utf8')
      .split('\n')
      .filter((line) => /\bERR\b/.test(line)),
    [],
  )
}
