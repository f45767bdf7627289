// A worker thread of the proxy. It serves the connections that the main thread sends it, and listens on no port. The
// main thread decides about rate limits and passwords, so their bounds hold for all threads together.
import { parentPort, workerData } from 'node:worker_threads'
import { required } from '../../../../protocol/base/assert.ts'
import { onException } from '../../../base/exceptions.ts'
import { collectGarbage } from '../../../platform/memory/release.ts'
import { allowDistantServers } from '../../../platform/outside/connect-attempts.ts'
import type { Limiter } from '../annotated/counting.ts'
import { type PasswordChecker, questionOf } from '../annotated/passwords.ts'
import { IngressServer } from '../server.ts'
import { TrafficRecorder } from '../traffic/recorder.ts'
import type { Verdict, WorkerOrder, WorkerReport, WorkerSettings } from './messages.ts'

allowDistantServers()

const { ports, directory, ticketSecret, connections }: WorkerSettings = workerData
const main = required(parentPort, 'the main thread')
const report = (message: WorkerReport): void => main.postMessage(message)

/** Who waits for a verdict, by the id of the question. */
const waiting = new Map<number, (verdict: Verdict) => void>()
let nextId = 0

const limiter: Limiter = {
  admit(client, { rates, concurrent }, request, decided) {
    const id = nextId++
    waiting.set(id, (verdict) => decided(verdict === 'admitted'))
    report({ kind: 'admit', id, client, limits: { rates, concurrent } })
    request.onOver(() => {
      waiting.delete(id)
      if (concurrent !== undefined) report({ kind: 'release', id })
    })
  },
}

const passwords: PasswordChecker = {
  async check(realm, authorization, address) {
    const question = questionOf(realm, authorization)
    if (question === undefined) return 'wrong'
    const id = nextId++
    report({ kind: 'password', id, question, address })
    const verdict = await new Promise<Verdict>((resolve) => void waiting.set(id, resolve))
    return verdict === 'right' || verdict === 'wrong' ? verdict : 'unchecked'
  },
  prepare: () => undefined,
  stop: () => Promise.resolve(),
}

const traffic = new TrafficRecorder((entry) => report({ kind: 'log', entry }))
// The main thread has the same table, and reports its faults.
const server = new IngressServer(() => undefined, undefined, undefined, undefined, {
  traffic,
  directory,
  limiter,
  passwords,
  ticketSecret,
})

function obey(order: WorkerOrder): void {
  switch (order.kind) {
    case 'table':
      return server.use(order.table)
    case 'endpoints':
      return server.useEndpoints(order.news)
    case 'connection':
      order.socket.once('close', () => Atomics.sub(connections, 0, 1))
      return server.enter(order.socket, order.door)
    case 'verdict':
      waiting.get(order.id)?.(order.verdict)
      return void waiting.delete(order.id)
    case 'tickets':
      return server.allDoors.forEach((doors) => doors.rotateTickets(order.secret))
    case 'shed':
      return server.allDoors.forEach((doors) => doors.shed(order.count))
    case 'ping':
      return report({ kind: 'pong', traffic: traffic.take() })
    case 'collect':
      return collectGarbage()
    case 'drain':
      // The exchanges of the last connection end in the same turn as it does.
      return void server.drain().then(() => setImmediate(() => report({ kind: 'drained', traffic: traffic.take() })))
  }
}

server.startWithoutListening(ports)
// A fault in one connection must not end all others.
onException(({ error }) => report({ kind: 'exception', error }))
process.on('uncaughtException', (error) => report({ kind: 'exception', error }))
main.on('message', obey)
