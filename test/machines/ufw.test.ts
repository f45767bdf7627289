// The shortest case of a whole machine, with a kernel, systemd and a firewall of its own: Shoal starts with the
// machine, ufw is on with the documented ports open, and a Pod resolves a name; also after ufw has begun anew.
import { equal, match } from 'node:assert/strict'
import { eventually } from '../support/eventually.ts'
import { WholeMachines } from './whole-machines.ts'

const pod = `
apiVersion: v1
kind: Pod
metadata: { name: asker }
spec:
  terminationGracePeriodSeconds: 0
  containers:
  - name: main
    image: busybox
    imagePullPolicy: Never
    command: [sh, -c, 'while true; do nslookup kubernetes.default.svc.cluster.local > /dev/null 2>&1 && echo found || echo lost; sleep 1; done']
`

describe('machines / ufw', () => {
  const machines = new WholeMachines()
  before(() => machines.startInstalled('m1'))
  machines.printLogsOnFailure()
  after(() => machines.stop())

  it('a Pod resolves names while ufw lets in the documented ports only', async () => {
    machines.run('m1', 'ufw allow proto tcp to any port 22,7447,6443 && ufw --force enable')
    machines.init('m1')
    const kubectl = machines.kubectl('m1')
    kubectl(['apply', '-f', '-'], pod)
    kubectl(['wait', '--for=condition=Ready', 'pod/asker', '--timeout=300s'])
    await eventually(
      'an answer',
      () => Promise.resolve(kubectl(['logs', 'asker', '--tail=1']) === 'found\n' || undefined),
      120_000,
    )
    match(machines.run('m1', 'nft list chain ip filter INPUT'), /policy drop/)
  })

  it('and after ufw has begun anew; the doctor finds nothing wrong', async () => {
    machines.run('m1', 'ufw disable && ufw --force enable')
    const kubectl = machines.kubectl('m1')
    const since = new Date().toISOString()
    await eventually(
      'an answer',
      () => Promise.resolve(kubectl(['logs', 'asker', `--since-time=${since}`]).includes('found\n') || undefined),
      120_000,
    )
    equal(machines.run('m1', 'shoal doctor').split('\n')[0], 'nothing is wrong')
  })
})
