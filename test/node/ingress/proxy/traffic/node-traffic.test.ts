// What a node keeps of its traffic, and the bounds of that.
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../../../node/base/logger.ts'
import { countResponse, noCounts, plotTraffic } from '../../../../../node/ingress/model/traffic/counts.ts'
import type { AccessEntry, SiteCounts } from '../../../../../node/ingress/model/traffic/types.ts'
import { AccessLogWriter } from '../../../../../node/ingress/proxy/traffic/access-log.ts'
import { NodeTraffic } from '../../../../../node/ingress/proxy/traffic/node-traffic.ts'
import { createMetrics } from '../../../../../node/telemetry/metrics.ts'
import { ManualClock } from '../../../../support/manual-clock.ts'

/** As version 1 of the format wrote it. */
const storedLine =
  '{"v":1,"time":"1970-01-01T00:00:05.000Z","namespace":"shop","host":"a.test","client":"192.0.2.1","method":"GET","path":"/","status":200,"bytes":5,"durationMs":2000}\n'
const entry: AccessEntry = JSON.parse(storedLine)

function response(host: string, status = 200, seconds = 0.07): SiteCounts {
  const counts = noCounts()
  countResponse(counts, status, seconds)
  return { namespace: 'shop', host, counts }
}

describe('ingress / proxy / traffic / node-traffic', () => {
  const clock = new ManualClock()
  let metrics = createMetrics()
  let directory: string
  let traffic: NodeTraffic
  const read = (query: string) => traffic.answer(new URLSearchParams(query))
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'shoal-traffic-'))
    metrics = createMetrics()
    traffic = new NodeTraffic({ clock, metrics }, directory)
  })
  afterEach(() => rmSync(directory, { recursive: true }))

  it('publishes a counter and a histogram for each host', async () => {
    traffic.history.add([response('a.test'), response('a.test', 999, 100)])
    const lines = (await metrics.text()).replaceAll('namespace="shop",host="a.test"', '…').split('\n')
    for (const line of [
      'requests_total{…,status="5xx"} 1',
      'response_seconds_bucket{…,le="0.05"} 0',
      'response_seconds_bucket{…,le="60"} 1',
      'response_seconds_bucket{…,le="+Inf"} 2',
      'response_seconds_sum{…} 100.07',
      'response_seconds_count{…} 2',
    ]) {
      ok(lines.includes(`shoal_ingress_${line}`), line)
    }
  })

  it('keeps an hour, which is added up over nodes', () => {
    for (let minute = 0; minute < 100; minute++) {
      clock.advance(60_000)
      traffic.history.add([response('a.test', 503)])
    }
    const hour = traffic.history.lastHour('shop')
    equal(hour[0]?.minutes.length, 60)
    const [plot] = plotTraffic([...hour, ...hour], clock.wallMs())
    deepEqual(plot?.total.slice(1), [120, 0, 120, 98])
    deepEqual(plot.points.at(-1)?.slice(1), [2, 0, 2, 98])
    deepEqual(traffic.history.lastHour('other'), [])
  })

  it('bounds the hosts, and forgets unused ones', () => {
    traffic.history.add(Array.from({ length: 600 }, (_, index) => response(`${index}.test`)))
    equal(traffic.history.lastHour('').length, 501)
    clock.advance(25 * 3_600_000)
    traffic.history.add([])
    deepEqual(traffic.history.lastHour(''), [])
  })

  it('reads stored lines between torn ones, and filters them', async () => {
    mkdirSync(join(directory, 'access-log'))
    writeFileSync(join(directory, 'access-log/0.jsonl'), storedLine.slice(0, 90) + storedLine + storedLine.slice(0, 90))
    deepEqual(await read('tail=9&namespace=shop&host=a.test&sinceMs=5000&untilMs=5000&createdMs=3000'), [entry])
    for (const filter of ['namespace=sho', 'host=test', 'sinceMs=5001', 'untilMs=4999', 'createdMs=3001']) {
      deepEqual(await read(`tail=9&${filter}`), [], filter)
    }
  })

  it('gives up a query that has waited too long, and answers the next', async () => {
    const late = read('tail=9')
    clock.advance(60_000)
    await rejects(late, { name: 'AbortError' })
    deepEqual(await read('tail=9'), [])
  })

  it('rotates the log within its bound', async () => {
    const writer = new AccessLogWriter(directory, silentLogger, 200)
    const entries = Array.from({ length: 18 }, (_, bytes) => ({ ...entry, bytes }))
    for (const one of entries) {
      writer.write(one)
      await writer.flush()
    }
    equal(readdirSync(join(directory, 'access-log')).length, 16)
    deepEqual(await read('tail=99'), entries.slice(2))
    deepEqual(await read('tail=3'), entries.slice(-3))
  }).timeout(20_000)

  it('warns once of lines that it cannot write, and recovers', async () => {
    const warnings: string[] = []
    const writer = new AccessLogWriter(directory, { ...silentLogger, warn: (message) => void warnings.push(message) })
    writeFileSync(join(directory, 'access-log'), '')
    for (let count = 0; count < 10_000; count++) writer.write(entry)
    await writer.flush()
    rmSync(join(directory, 'access-log'))
    writer.write(entry)
    await writer.flush()
    deepEqual([warnings.length, await read('tail=9')], [1, [entry]])
  })
})
