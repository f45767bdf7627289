// A seeded sample of the comparison with the real server (test/compare), and lists that are streamed by watch in all their forms.
import { deepEqual, ok } from 'node:assert/strict'
import { objectIn, objectsIn, stringIn } from '../../../node/objects/access.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import { startRealServer } from '../../compare/real-server.ts'
import type { RealServer } from '../../compare/real-server.ts'
import { Reference } from '../../compare/reference.ts'
import { differenceLines, meetsGoal, tally, totalLines } from '../../compare/report.ts'
import { choose, compare, planCases } from '../../compare/run.ts'
import type { Server } from '../../compare/server.ts'
import { readShapes } from '../../compare/shapes.ts'
import { startShoal } from '../../compare/shoal-server.ts'

const sample = 2_000
const maps = '/api/v1/namespaces/default/configmaps'
const endMark = 'k8s.io/initial-events-end'

/** The events of a short watch: of each its type, its kind, the name in it, and whether it ends the list. */
async function streamed(server: Server, query: string, accept: string): Promise<readonly string[]> {
  const { code, body } = await server.send({ method: 'GET', path: `${maps}?watch=true&timeoutSeconds=2&labelSelector=streamed&${query}`, accept })
  const text = stringIn(body, 'text')
  if (code !== 200) return [`${code} ${text}`]
  if (accept.includes('protobuf')) return text.match(new RegExp(`ADDED|map-\\w|${endMark}`, 'g')) ?? []
  const events = text.trim().split('\n').map((line): JsonObject => JSON.parse(line))
  const shown = events.map(({ type, object }) => {
    const [row] = objectsIn(object, 'rows')
    const metadata = objectIn(row?.['object'] ?? object, 'metadata')
    return [type, stringIn(object, 'kind'), stringIn(metadata, 'name'), stringIn(metadata, 'annotations', endMark)].join(' ')
  })
  // When other bookmarks come is up to each server.
  return shown.filter((event) => !event.startsWith('BOOKMARK') || event.endsWith('true'))
}

describe('e2e / kubernetes / the same answer', function () {
  this.timeout(600_000)
  let real: RealServer
  before(async () => void (real = await startRealServer()))
  after(() => real.end())

  it(`is given to a sample of ${sample} requests`, async () => {
    const reference = new Reference({ kubeconfig: real.kubeconfig })
    const cases = choose(await planCases(reference, readShapes()), { sample, seed: 1 })
    const { outcomes, failures } = await compare(reference, cases).finally(() => reference.end())
    const counted = tally(outcomes)
    deepEqual([failures, counted.requests], [[], sample])
    ok(meetsGoal(counted), [...differenceLines(counted, 40, 220), ...totalLines(counted)].join('\n'))
  })

  it('is given to a list that is streamed by watch, as objects, as metadata, as a Table and to a client of the binary form', async () => {
    const shoal = await startShoal()
    const metadata = 'as=PartialObjectMetadata;v=v1;g=meta.k8s.io'
    // Clients that prefer the binary form take JSON as well.
    const forms = [
      'json', `json;${metadata}`, 'json;as=Table;v=v1;g=meta.k8s.io',
      'vnd.kubernetes.protobuf,application/json', `vnd.kubernetes.protobuf;${metadata},application/json;${metadata}`,
    ]
    const list = 'sendInitialEvents=true&resourceVersionMatch=NotOlderThan'
    const queries = [`${list}&allowWatchBookmarks=true`, `${list}&allowWatchBookmarks=true&resourceVersion=0`, list, 'allowWatchBookmarks=true']
    const all = async (server: Server): Promise<readonly (readonly string[])[]> => {
      for (const name of ['map-a', 'map-b']) await server.must({ method: 'POST', path: maps, body: { metadata: { name, labels: { streamed: 'yes' } } } })
      const asked = forms.flatMap((form) => queries.map(async (query) => [form, query, ...(await streamed(server, query, `application/${form}`)).toSorted()]))
      return Promise.all(asked)
    }
    const [wanted, got] = await Promise.all([all(real.server), all(shoal.server).finally(shoal.end)])
    deepEqual(wanted[0]?.slice(2), ['ADDED ConfigMap map-a ', 'ADDED ConfigMap map-b ', 'BOOKMARK ConfigMap  true'])
    deepEqual(got, wanted)
  })
})
