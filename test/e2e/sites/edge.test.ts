// Ingress and DNS of a real machine serve on whatever happens to its daemon, and end when it leaves the cluster.
import { deepEqual, equal } from 'node:assert/strict'
import { required } from '../../../protocol/base/assert.ts'
import { hasEnded } from '../../../node/platform/process-table.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { edgePids } from '../../support/clusters/edge-processes.ts'
import { eventually } from '../../support/eventually.ts'
import { visitedSite, Visits } from '../../support/clusters/visited-site.ts'

const [server, guest] = ['peer-1', 'peer-2']
const patienceMs = 120_000

describe('e2e / sites / edge', () => {
  let cluster: TestCluster
  const visits = new Visits((script) => cluster.inside(server, 'sh', '-c', script))

  const daemonPid = (): Promise<number> =>
    eventually('a daemon', async () => (await cluster.local.pids()).get(server)?.pid, patienceMs)
  const edgesOf = async (name: string): Promise<readonly number[]> =>
    edgePids(required((await cluster.local.pids()).get(name), 'the machine').machinePid)
  const adoptions = (): number => cluster.log(server).split('the edge process serves').length

  async function endDaemon(signal: NodeJS.Signals): Promise<void> {
    const pid = await daemonPid()
    process.kill(pid, signal)
    await eventually('its end', () => hasEnded(pid), patienceMs)
  }

  /** The same process serves before and after the fault, and no visit fails. */
  async function outlasts(fault: () => Promise<void>): Promise<void> {
    const [edges, before] = [await edgesOf(server), adoptions()]
    await fault()
    await eventually('the next daemon to adopt it', () => adoptions() > before, patienceMs)
    await cluster.member(server)
    await visits.goOn()
    deepEqual(await edgesOf(server), edges)
  }

  before(async () => {
    cluster = await TestCluster.up('--peers', '1', '--guests', '1')
    await cluster.apply(visitedSite(server))
    await visits.goOn()
  })
  after(() => cluster.purge())

  it('serves while the daemon restarts', () => outlasts(() => endDaemon('SIGTERM')))

  it('serves while the daemon is killed and stays away', () =>
    outlasts(() => cluster.whileDown(server, () => visits.goOn())))

  it('serves while the daemon hangs', async () => {
    const pid = await daemonPid()
    process.kill(pid, 'SIGSTOP')
    await visits.goOn().finally(() => process.kill(pid, 'SIGCONT'))
  })

  it('serves while the daemon crashes in a loop', () =>
    outlasts(async () => {
      for (let crashes = 0; crashes < 3; crashes++) {
        await visits.goOn()
        await endDaemon('SIGKILL')
      }
    }))

  it('hands its ports to a successor, and finishes the download', () =>
    visits.outlastTakeover(async () => {
      for (const pid of await edgesOf(server)) process.kill(pid, 'SIGHUP')
    }))

  it('ends on a machine that leaves', async () => {
    equal((await edgesOf(guest)).length, 1)
    const { status, stderr } = await cluster.shoal('leave', '--data-dir', cluster.dataDirectory(guest))
    equal(status, 0, stderr)
    await eventually('its end', async () => (await edgesOf(guest)).length === 0, patienceMs)
  })
})
