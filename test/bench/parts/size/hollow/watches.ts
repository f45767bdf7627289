// The watches of a hollow machine's network. The peers serve them as to any machine; what arrives is counted and not
// read, as one process cannot keep a copy of all Nodes, Services and endpoints for each of hundreds of machines.
import { BackOff, shortBackOff } from '../../../../../node/base/back-off.ts'
import { delay } from '../../../../../node/base/clock.ts'
import { ApiError, connectionLost } from '../../../../../node/client/errors.ts'
import { refusalOf, textOf } from '../../../../../node/client/http-answers.ts'
import { outlinesParameter } from '../../../../../node/client/remote/outlines.ts'
import { Servers, type ServersDeps } from '../../../../../node/client/remote/servers.ts'
import type { Session } from '../../../../../node/client/remote/session.ts'

const paths = [
  '/api/v1/nodes',
  '/api/v1/services',
  '/api/v1/namespaces',
  '/api/v1/persistentvolumes',
  '/apis/discovery.k8s.io/v1/endpointslices',
]
const againMs = 1_000

/** What the watches of many machines have got. */
export interface Received {
  bytes: number
  /** How often a machine has begun its watches anew, as after a move to another peer. */
  renewed: number
  /** Machines whose watches are open now. */
  watching: number
}

/** Resolves when the watches have begun; they go on while the process lives. */
export async function watchNetwork(way: ServersDeps, received: Received): Promise<void> {
  const servers = new Servers(way)
  const backOff = new BackOff(way.clock, shortBackOff(againMs))
  for (;;) {
    for await (const session of servers.answering()) {
      const bodies = await begin(session)
      if (bodies === undefined) continue
      servers.prefer(session)
      received.watching++
      void Promise.race(bodies.map((body) => drain(body, received))).then(() => {
        servers.close()
        received.renewed++
        received.watching--
        return watchNetwork(way, received)
      })
      return
    }
    await delay(way.clock, backOff.nextMs())
  }
}

/**
 * From the present version on, and all on one connection, for those on another would be left. Undefined if it is lost
 * or refused.
 */
async function begin(session: Session): Promise<readonly AsyncIterable<Uint8Array>[] | undefined> {
  try {
    const list = await session.send(
      { method: 'GET', path: '/api/v1/namespaces', query: { limit: '1', resourceVersion: '0' } },
      undefined,
    )
    const resourceVersion = /"resourceVersion":"(\d+)"/.exec(list.text)?.[1]
    if (list.code !== 200 || resourceVersion === undefined) return undefined
    const query = { watch: 'true', allowWatchBookmarks: 'true', resourceVersion, [outlinesParameter]: 'true' }
    return await Promise.all(
      paths.map(async (path) => {
        const { code, body } = await session.watch({ method: 'GET', path, query }, new AbortController().signal)
        if (code !== 200) throw refusalOf(code, await textOf(body))
        return body
      }),
    )
  } catch (error) {
    if (!connectionLost.is(error) && !(error instanceof ApiError)) throw error
    session.end()
    return undefined
  }
}

async function drain(body: AsyncIterable<Uint8Array>, received: Received): Promise<void> {
  try {
    for await (const chunk of body) received.bytes += chunk.length
  } catch (error) {
    if (!connectionLost.is(error)) throw error
  }
}
