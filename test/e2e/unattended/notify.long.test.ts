// A single peer tells its owner of a crash loop and a failed Job, with the default delays and across a restart.
// `shoal bench notify` does the same for the faults of machines.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { type Sink, startSink } from '../../support/notify/sink.ts'

describe('e2e / notifications', function () {
  this.timeout(900_000)
  let cluster: TestCluster
  let sink: Sink
  before(async () => {
    cluster = await TestCluster.up('--peers', '1')
    sink = await startSink(cluster)
  })
  after(async () => {
    sink?.[Symbol.dispose]()
    await cluster?.purge()
  })

  async function shoal(...args: readonly string[]): Promise<string> {
    const { status, stdout, stderr } = await cluster.shoal(...args)
    equal(status, 0, stdout + stderr)
    return stdout
  }

  it('sends a test message, and shows why a receiver fails', async () => {
    await shoal('notify', 'add', sink.url)
    match(await shoal('notify', 'test'), /webhook: sent by peer-1/)
    await shoal('notify', 'add', sink.url, '--type', 'ping')
    // The webhook never greets, so it is a mail server that hangs.
    await shoal('notify', 'add', sink.url.replace('http', 'smtp'), '--to', 'a@example.test')
    equal((await cluster.shoal('notify', 'test', 'mail')).status, 1)
    match(await shoal('notify', 'list'), /mail .*failing since .*no answer in time/)
  })

  it('sends one message for the problems and one for their end, and remembers them', async () => {
    const failing = ['--image=busybox', '--', 'sh', '-c', 'echo hunter2 | tee /dev/termination-log; exit 3']
    await cluster.kubectl.ok(['create', 'deployment', 'web', '--replicas=2', ...failing])
    await cluster.kubectl.ok(['create', 'job', 'once', ...failing])
    const { text } = await eventually('a message', () => sink.messages[1], 400_000)
    match(text, /Deployment default\/web, since .*\n.*ended with status 3/)
    match(text, /Job default\/once/)
    doesNotMatch(JSON.stringify(sink.messages), /hunter2/)

    await cluster.kubectl.ok(['delete', 'deployment/web', 'job/once'])
    await cluster.whileDown('peer-1', () => undefined)
    await eventually('the next message', () => sink.messages[2], 480_000)
    deepEqual(
      sink.messages.map(({ status }) => status),
      ['test', 'problem', 'resolved'],
    )
    match(await shoal('why', '--since', '1h'), /Deployment default\/web, from .* to /)
    ok(sink.pingsMs.length > 1)
  })
})
