// Logs on their way to the archive and back to a reader, with real files.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { existsSync, mkdirSync, readdirSync, truncateSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { gzipSync } from 'node:zlib'
import { type Client, createClient } from '../../../../node/client/client.ts'
import { namespaces, pods } from '../../../../node/client/resource-types.ts'
import { readHistory } from '../../../../node/kubelet/logs/history.ts'
import { makeRecord, parseRecord } from '../../../../node/kubelet/logs/record.ts'
import { entryTexts, type KubeletEntry } from '../../../../node/objects/logs/history.ts'
import { oneOffLabel, serviceLabel, sharedNetworkAnnotation } from '../../../../node/objects/pods/projects.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { eventually } from '../../../support/eventually.ts'
import { lineAt, LogBench, timeAt } from '../../../support/kubelet/log-bench.ts'
import { makeSandbox } from '../../../support/kubelet/pod-fixtures.ts'

describe('kubelet / logs / keeper', function () {
  this.timeout(60_000)
  let bench: LogBench
  let client: Client
  let namespaceUid: string

  async function* texts(parameters: Record<string, string> = {}): AsyncGenerator<string> {
    const query = new URLSearchParams({ namespace: 'default', namespaceUid, ...parameters })
    for await (const json of entryTexts(readHistory(bench.keeper, query, new AbortController().signal))) {
      const entry: KubeletEntry = JSON.parse(json)
      yield 'warning' in entry ? entry.warning : entry.text
    }
  }
  const read = (parameters?: Record<string, string>): Promise<string[]> => Readable.from(texts(parameters)).toArray()
  const archived = (): string[] => readdirSync(bench.keeper.archive.directory)

  beforeEach(async () => {
    client = createClient(new FakeApi())
    namespaceUid = (await client.resource(namespaces).create({ metadata: { name: 'default' } })).metadata.uid ?? ''
    bench = new LogBench(client)
  })
  afterEach(() => bench.remove())

  it('merges crashed instances, rotated files and deleted Pods, also after a restart', async () => {
    const pod = bench.addPod('web')
    await bench.keeper.removeInstance(bench.write(pod, lineAt(1, 'crash')))
    bench.write(pod, lineAt(3, 'rotated'), 'main/1.log.2')
    bench.write(pod, lineAt(5, 'long ', 'stdout P'), 'main/1.log.1')
    bench.write(pod, lineAt(5, 'line') + lineAt(6, 'no newline', 'stderr P'), 'main/1.log')
    await bench.runPod('job', `${lineAt(2, 'begun')}\0\0\n2020-01-01T02:00:04.5+02:00 stdout F done ü\n`)
    const all = ['crash', 'begun', 'rotated', 'done ü', 'long line', 'no newline']
    deepEqual(await read(), all)
    await bench.keeper.removePod('web')
    deepEqual(await bench.restart().folders(), [])
    deepEqual(await read(), all)
    deepEqual(await read({ sinceTime: timeAt(3), untilTime: timeAt(5) }), ['rotated', 'done ü'])
    deepEqual(await read({ tailLines: '1' }), ['crash', 'done ü', 'no newline'])
  })

  it('reads only the end of a huge log for a tail, also if its lines are long', async () => {
    const pod = bench.addPod('a')
    truncateSync(bench.write(pod, lineAt(1, 'first')), 2 ** 37)
    const longLine = lineAt(2, 'x'.repeat(16_384), 'stdout P').repeat(15) + lineAt(2, 'end')
    bench.write(pod, `\n${longLine.repeat(20)}${lineAt(3, 'last')}`)
    const lengths = (await read({ tailLines: '11' })).map((text) => text.length)
    deepEqual(lengths, [...Array.from({ length: 10 }, () => 15 * 16_384 + 3), 4])
  })

  it('selects by namespace, name, labels, CronJob and container', async () => {
    await bench.runPod('a', lineAt(1, 'a'), { labels: { 'job-name': 'report-123' } })
    await bench.runPod('b', lineAt(2, 'b'), { labels: { 'job-name': 'report-2-123', app: 'x' } })
    bench.write(bench.addPod('c'), lineAt(3, 'sidecar'), 'proxy/0.log')
    deepEqual(await read(), ['a', 'b'])
    deepEqual(await read({ pod: 'a' }), ['a'])
    deepEqual(await read({ labelSelector: 'app in (x, y)' }), ['b'])
    deepEqual(await read({ cronJob: 'report' }), ['a'])
    deepEqual(await read({ container: 'proxy' }), ['sidecar'])
    deepEqual(await read({ namespace: 'other' }), [])
    for (const container of ['main', 'proxy']) deepEqual(await read({ namespaceUid: 'newer', container }), [])
  })

  it('finds each service of a Pod with a shared network by its own name, also in the archive', async () => {
    const containers = ['vpn', 'app'].map((name) => ({ name, image: name }))
    const annotations = { [sharedNetworkAnnotation]: '{}' }
    const shared = bench.addPod('shared', { labels: { [serviceLabel]: 'vpn' }, annotations }, { containers })
    const plain = bench.addPod('plain', { labels: { [serviceLabel]: 'web' } }, { containers })
    for (const [pod, second] of [
      [shared, 1],
      [plain, 3],
    ] as const) {
      bench.write(pod, lineAt(second, `${pod.metadata.name} vpn`), 'vpn/0.log')
      bench.write(pod, lineAt(second + 1, `${pod.metadata.name} app`), 'app/0.log')
    }
    const ofServices = () =>
      Promise.all(['vpn', 'app', 'web'].map((name) => read({ labelSelector: `${serviceLabel}=${name}` })))
    const expected = [['shared vpn'], ['shared app'], ['plain vpn']]
    deepEqual(await ofServices(), expected)
    for (const name of ['shared', 'plain']) await bench.keeper.removePod(name)
    bench.restart()
    deepEqual(await ofServices(), expected)
  })

  it('archives a Pod that was deleted while the daemon was down, once nothing of it runs', async () => {
    bench.write(bench.addPod('web'), lineAt(1, 'last words'))
    await bench.keeper.tidy()
    bench.workers.clear()
    await bench.restart({ nodeName: 'another' }).tidy()
    bench.runtime.sandboxes.set('s', { ...makeSandbox({ podUid: 'web' }), address: '' })
    await bench.restart().tidy()
    equal((await bench.keeper.folders()).length, 1)
    bench.runtime.sandboxes.clear()
    await bench.keeper.tidy()
    deepEqual([await bench.keeper.folders(), await read()], [[], ['last words']])
  })

  it('shows no line twice if the daemon died between copying and removing', async () => {
    const pod = bench.addPod('web')
    await bench.keeper.removeInstance(bench.write(pod, lineAt(1, 'once')))
    utimesSync(bench.write(pod, lineAt(1, 'once')), new Date(timeAt(1)), new Date(timeAt(1)))
    writeFileSync(join(bench.restart().archive.directory, 'incoming'), 'half')
    deepEqual(await read(), ['once'])
    await bench.keeper.removePod('web')
    equal(archived().length, 1)
  })

  it('finds a log that is archived during the response', async () => {
    await bench.runPod('early', lineAt(1, 'x'.repeat(1_000)).repeat(200))
    bench.write(bench.addPod('late'), lineAt(2, 'moved'))
    const reading = texts()
    await reading.next()
    await bench.keeper.removePod('late')
    equal((await Readable.from(reading).toArray()).at(-1), 'moved')
  })

  it('keeps nothing of an attached run, or of a Pod whose namespace has been replaced', async () => {
    const containers = [{ name: 'main', stdin: true }]
    bench.write(bench.addPod('run', { labels: { [oneOffLabel]: 'db' } }, { containers }), lineAt(1, 'dump'))
    await bench.keeper.removePod('run')
    await bench.runPod('old', lineAt(1, 'secret'), { creationTimestamp: '2001-01-01T00:00:00Z' })
    deepEqual([await bench.keeper.folders(), await bench.keeper.archive.list()], [[], []])
  })

  it('removes logs after a week', async () => {
    await bench.runPod('web', lineAt(1, 'old'))
    bench.clock.jump(168 * 3_600_000 - 1)
    await bench.restart().tidy()
    equal(archived().length, 1)
    bench.clock.jump(1)
    await bench.keeper.tidy()
    deepEqual(archived(), [])
  })

  it('keeps the end of a log that is too long', async () => {
    bench.restart({ logRetentionMib: 1 })
    await bench.runPod('noisy', lineAt(1, 'x'.repeat(983)).repeat(1_000) + lineAt(2, 'end'))
    const lines = await read()
    deepEqual([lines.length, lines.at(-1)], [256, 'end'])
  })

  it('gives way when the disk fills, and says so', async () => {
    await bench.runPod('a', lineAt(1, 'a'))
    bench.disk.diskAvailableBytes = 15
    equal((await bench.keeper.limits()).bytes, 32 * 1024 ** 2)
    match((await read()).join(), /only 32 MiB .* nearly full,a$/)
    equal((await bench.restart({ logRetentionMib: 32 }).limits()).restriction, undefined)
    bench.disk.isShort = true
    deepEqual([await bench.keeper.makeRoom(), await bench.keeper.makeRoom()], [true, false])
    await bench.runPod('b', lineAt(1, 'b'))
    deepEqual(archived(), [])
    match((await read()).join(), /disk is full/)
  })

  it('keeps 32 MiB however often a volume copy asks for room', async () => {
    await bench.runPod('a', lineAt(1, 'a'))
    // Retention goes by the size in a file's name.
    for (const id of [1, 2])
      writeFileSync(join(bench.keeper.archive.directory, `v1_${id}_0_0_${20 * 1024 ** 2}_a_b_${id}_main.gz`), '')
    deepEqual([await bench.restart().shrink(), await bench.keeper.shrink()], [true, false])
    deepEqual([archived().length, await read()], [2, ['a']])
  })

  it('archives in the background, and only once if the Pod is deleted meanwhile', async () => {
    const pod = bench.addPod('web')
    const path = bench.write(pod, lineAt(1, 'first'))
    bench.keeper.removeInstanceLater(path)
    await eventually('the removal of the log', () => !existsSync(path))
    bench.keeper.removeInstanceLater(bench.write(pod, lineAt(2, 'second'), 'main/1.log'))
    await bench.keeper.removePod('web')
    deepEqual(await read(), ['first', 'second'])
  })

  it('when switched off, deletes the archive and still shows existing Pods', async () => {
    await bench.runPod('a', lineAt(1, 'a'))
    await bench.restart({ logRetentionHours: 0 }).tidy()
    await bench.runPod('b', lineAt(2, 'b'))
    bench.write(bench.addPod('c'), lineAt(3, 'c'))
    match((await read()).join(), /log-retention-hours is 0,c$/)
    deepEqual(archived(), [])
  })

  it('removes the logs of a Pod even if the archive cannot be written', async () => {
    writeFileSync(bench.keeper.archive.directory, '')
    await bench.runPod('a', lineAt(1, 'a'))
    deepEqual(await bench.keeper.folders(), [])
  })

  it('reports a file that a power cut has damaged, and shows the others', async () => {
    await bench.runPod('a', lineAt(1, 'a'))
    for (const file of archived()) truncateSync(join(bench.keeper.archive.directory, file), 20)
    await bench.runPod('b', lineAt(2, 'b'))
    const [line, warning] = await read()
    equal(line, 'b')
    ok(warning?.startsWith('a log file cannot be read'))
  })

  it('reads version 1 of the archive and of the record', async () => {
    const record =
      '{"version":1,"namespace":"default","name":"web","uid":"web","node":"n1","namespaceUid":"abc",' +
      '"workload":"/","firstContainer":"main","labels":{"app":"x"}}'
    const content = gzipSync(`${record}\n2020-01-01T00:00:01Z stdout F archived\n`)
    const name = `v1_1767225600000_1577836801000_1577836802000_${content.length}_ba7816bf8f01cfea_0a_0b_main.gz`
    mkdirSync(join(bench.folder, 'log-archive'))
    writeFileSync(join(bench.folder, 'log-archive', name), content)
    const pod = bench.addPod('web')
    bench.write(pod, record, 'shoal-pod.json')
    bench.write(pod, lineAt(2, 'current'))
    deepEqual(await read({ namespaceUid: 'abc', labelSelector: 'app=x', pod: 'web' }), ['archived', 'current'])
  })

  it('does not read a record of another version', () => equal(parseRecord('{"version":2}'), undefined))

  it('removes the logs of no other Pod', async () => {
    const path = bench.write(bench.addPod('a'), lineAt(1, 'a'))
    await bench.keeper.removePod('unknown')
    await bench.runPod('b', lineAt(2, 'b'))
    ok(existsSync(path))
  })

  it('applies the limits with each new log, and deletes no file of others', async () => {
    await bench.runPod('a', lineAt(1, 'a'))
    writeFileSync(join(bench.restart().archive.directory, 'notes'), '')
    bench.clock.jump(168 * 3_600_000)
    await bench.runPod('b', lineAt(2, 'b'))
    deepEqual([await read(), archived().includes('notes')], [['b'], true])
  })

  it('writes nothing to a full disk, and no empty log', async () => {
    const pod = bench.addPod('empty')
    const record = await makeRecord(client, pod)
    ok(record)
    await bench.keeper.archive.add(record, bench.write(pod, ''))
    bench.disk.isShort = true
    await bench.runPod('a', lineAt(1, 'a'))
    equal(existsSync(bench.keeper.archive.directory), false)
  })

  it('leaves no temporary file if a log cannot be stored', async () => {
    const tooLong = 'x'.repeat(250)
    await bench.keeper.removeInstance(bench.write(bench.addPod('web'), lineAt(1, 'a'), `${tooLong}/0.log`))
    deepEqual(archived(), [])
  })

  it('archives a later log at the same path', async () => {
    const pod = bench.addPod('web')
    for (const second of [1, 60]) {
      const path = bench.write(pod, lineAt(second, `at ${second}`))
      utimesSync(path, new Date(timeAt(second)), new Date(timeAt(second)))
      await bench.keeper.removeInstance(path)
    }
    deepEqual(await read(), ['at 1', 'at 60'])
  })

  it('archives a Pod that it has learnt of only after its folder', async () => {
    bench.write(bench.addPod('web'), lineAt(1, 'early'))
    bench.workers.clear()
    await bench.keeper.tidy()
    await bench.runPod('web', lineAt(2, 'late'))
    deepEqual(await read(), ['early', 'late'])
  })

  it('archives a Pod whose record is only in memory', async () => {
    const pod = bench.addPod('web')
    bench.write(pod, lineAt(1, 'kept'))
    await bench.keeper.tidy()
    truncateSync(bench.write(pod, '', 'shoal-pod.json'))
    bench.workers.clear()
    await bench.keeper.tidy()
    deepEqual(await read(), ['kept'])
  })

  it("gives a Pod's logs to a namespace of the same second only if the Pod is in it", async () => {
    const { creationTimestamp } = (await client.resource(namespaces).get('default')).metadata
    const { uid } = (await client.resource(pods).create({ metadata: { namespace: 'default', name: 'web' } })).metadata
    const recordOf = (metadata: object) => makeRecord(client, bench.addPod('web', { creationTimestamp, ...metadata }))
    equal((await recordOf({ uid }))?.namespaceUid, namespaceUid)
    equal(await recordOf({ uid: 'earlier' }), undefined)
    equal(await makeRecord(createClient(new FakeApi()), bench.addPod('without-namespace')), undefined)
  })

  it('counts the revisions of a Deployment and the runs of a CronJob as one workload', async () => {
    const workloads = ['ReplicaSet', 'Job', 'StatefulSet'].map(async (kind) => {
      const ownerReferences = [{ apiVersion: 'v1', kind, name: 'web-1', uid: 'owner' }]
      return (await makeRecord(client, bench.addPod('web', { ownerReferences })))?.workload
    })
    deepEqual(await Promise.all(workloads), ['ReplicaSet/web', 'Job/web', 'StatefulSet/web-1'])
  })
})
