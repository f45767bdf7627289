// The watches of a hollow machine's network. The peers serve them as to any machine; what arrives is counted and not read, as one process
// cannot keep a copy of all Nodes, Services and endpoints for each of hundreds of machines.
import { delay } from '../../../../../node/base/clock.ts'
import { connectionLost } from '../../../../../node/client/errors.ts'
import { outlinesParameter } from '../../../../../node/client/remote/outlines.ts'
import { Servers, type ServersDeps } from '../../../../../node/client/remote/servers.ts'
import type { Session } from '../../../../../node/client/remote/session.ts'
import type { ApiRequest } from '../../../../../node/client/types.ts'

const paths = ['/api/v1/nodes', '/api/v1/services', '/api/v1/namespaces', '/api/v1/persistentvolumes', '/apis/discovery.k8s.io/v1/endpointslices']
const againMs = 1_000

/** What the watches of many machines have got. */
export interface Received {
  bytes: number
  /** Watches that have ended: from then on the peers had less to do than they should. */
  ended: number
}

/** Resolves when the watches have begun, at this version; they go on while the process lives. */
export async function watchNetwork(way: ServersDeps, resourceVersion: string, received: Received): Promise<void> {
  const servers = new Servers(way)
  const query = { watch: 'true', allowWatchBookmarks: 'true', resourceVersion, [outlinesParameter]: 'true' }
  const requests = paths.map((path): ApiRequest => ({ method: 'GET', path, query }))
  for (;;) {
    for await (const session of servers.answering()) {
      const bodies = await begin(session, requests)
      if (bodies === undefined) continue
      servers.prefer(session)
      for (const body of bodies) void drain(body, received)
      return
    }
    await delay(way.clock, againMs)
  }
}

/** All on one connection, for those on another would be left. Undefined if it is lost meanwhile. */
async function begin(session: Session, requests: readonly ApiRequest[]): Promise<readonly AsyncIterable<Uint8Array>[] | undefined> {
  try {
    return await Promise.all(requests.map(async (request) => {
      const { code, body } = await session.watch(request, new AbortController().signal)
      if (code !== 200) throw new Error(`the watch of ${request.path} was answered with ${code}`)
      return body
    }))
  } catch (error) {
    if (!connectionLost.is(error)) throw error
    session.end()
    return undefined
  }
}

async function drain(body: AsyncIterable<Uint8Array>, received: Received): Promise<void> {
  try {
    for await (const chunk of body) received.bytes += chunk.length
  } catch (error) {
    process.stderr.write(`a watch broke off: ${String(error)}\n`)
  }
  received.ended++
}
