// `shoal install` and a first Pod on an arm64 machine, from the archive that `shoal add` makes for one.
import { equal, match } from 'node:assert/strict'
import { pauseRecipe } from '../../node/cli/machines/images.ts'
import { WholeMachines } from './whole-machines.ts'

/** The image of sandboxes is the only one here. The machine has built it from its own busybox. */
const pod = `
apiVersion: v1
kind: Pod
metadata: { name: first }
spec:
  nodeSelector: { kubernetes.io/arch: arm64 }
  restartPolicy: Never
  containers:
  - name: main
    image: ${pauseRecipe.name}
    command: [sh, -c, 'busybox uname -m; until nslookup kubernetes.default.svc.cluster.local; do sleep 1; done']
`

describe('machines / arm64', () => {
  const machines = new WholeMachines({ system: 'arm64', cores: 1, memoryMiB: 1024 })
  const kubectl = machines.patientKubectl('m1', 600_000)
  before(() => machines.startWithArchive('m1', 'arm64'))
  machines.printLogsOnFailure()
  after(() => machines.stop())

  it('installs from a read-only disk, and makes a cluster', async () => {
    machines.install('m1')
    machines.init('m1')
    await kubectl(['wait', '--for=create', 'node/m1', '--timeout=600s'])
    await kubectl(['wait', '--for=condition=Ready', 'node/m1', '--timeout=600s'])
    equal(await kubectl(['get', 'node/m1', '--output=jsonpath={.status.nodeInfo.architecture}']), 'arm64')
  })

  it('a first Pod runs, and resolves the name of a Service', async () => {
    await kubectl(['wait', '--for=create', 'serviceaccount/default', '--timeout=600s'])
    await kubectl(['create', '--validate=false', '-f', '-'], pod)
    await kubectl(['wait', '--for=jsonpath={.status.phase}=Succeeded', 'pod/first', '--timeout=600s'])
    const log = await kubectl(['logs', 'first'])
    match(log, /^aarch64$/m)
    match(log, /^Name:\s+kubernetes\.default\.svc\.cluster\.local$/m)
  })

  it('the doctor finds nothing wrong', () => {
    match(machines.run('m1', 'shoal doctor'), /^nothing is wrong/m)
  })
})
