// The edge process under the real systemd: it outlives every way in which the daemon's unit ends or starts.
import { equal } from 'node:assert/strict'
import { eventually } from '../support/eventually.ts'
import { visitedSite, Visits } from '../support/clusters/visited-site.ts'
import { WholeMachines } from './whole-machines.ts'

const patienceMs = 900_000

describe('machines / edge', () => {
  const machines = new WholeMachines()
  const run = (command: string): string => machines.run('m1', command)
  const visits = new Visits(run)
  const daemonLog = 'journalctl _PID=$(systemctl show --value -p MainPID shoal)'

  before(async () => {
    await machines.startInstalled('m1')
    machines.init('m1')
    await eventually(
      'the objects',
      () => {
        try {
          return machines.kubectl('m1')(['apply', '--validate=false', '-f', '-'], visitedSite('m1'))
        } catch (error) {
          // An emulated machine is slow with handshakes, and with its first service account.
          if (!/timeout|serviceaccount/i.test(String(error))) throw error
          return undefined
        }
      },
      patienceMs,
    )
    await visits.goOn()
  })
  machines.printLogsOnFailure()
  after(() => machines.stop())

  it('has the priority of the daemon for CPU and memory', () => {
    const facts = run('cd /proc/$(pgrep -x shoal-edge); cut -d " " -f 19 stat; cat oom_score_adj cgroup')
    equal(facts, '-10\n-999\n0::/system.slice/shoal.service\n')
  })

  it('serves while the unit is stopped, started, and its daemon killed', async () => {
    for (const verb of ['stop', 'start', 'kill --kill-whom=main --signal=KILL']) {
      run(`systemctl ${verb} shoal`)
      await visits.goOn()
    }
    await visits.until(`${daemonLog} | grep "the edge process serves"`)
    await visits.goOn()
  })

  it('is replaced by a daemon that would start it differently', () =>
    visits.outlastTakeover(() =>
      run('echo SSL_CERT_DIR=/etc/ssl/certs >> /etc/default/shoal; systemctl restart shoal'),
    ))

  it('ends when the Debian package is removed', async () => {
    run('sh /opt/shoal/node/cli/installing/debian/prerm remove')
    await visits.until('! pgrep -x shoal-edge')
    equal(run('find /run/shoal -name edge'), '')
  })
})
