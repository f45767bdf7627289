// Preloaded by `bench soak` into each thread of the server's daemon and edge process: reports the thread's memory after
// a full collection, and writes heap snapshots. It is JavaScript because the loader of TypeScript would add to the heap.
import { mkdirSync } from 'node:fs'
import { createServer } from 'node:net'
import { hostname } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { getHeapSpaceStatistics, setFlagsFromString, writeHeapSnapshot } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { isMainThread, threadId, threadName } from 'node:worker_threads'

const settings = new URL(import.meta.url).searchParams

async function measure({ snapshotPrefix }) {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc')
  // Finalizers run between collections, and release more.
  for (let pass = 0; pass < 3; pass++) {
    collect()
    await sleep(200)
  }
  collect()
  // V8 compiles and drops code as it sees fit, and the size of the program limits it.
  const spaces = getHeapSpaceStatistics().filter((space) => !/code|trusted/.test(space.space_name))
  const heapBytes = spaces.reduce((sum, space) => sum + space.space_used_size, 0)
  const externalBytes = process.memoryUsage().external
  const program = process.title.includes('edge') ? 'edge' : 'daemon'
  const thread = isMainThread ? 'main' : threadName
  if (snapshotPrefix !== undefined) writeHeapSnapshot(`${snapshotPrefix}-${program}-${thread}.heapsnapshot`)
  return { program, isMainThread, heapBytes, externalBytes }
}

// The thread that trims the allocator lives only for a moment.
if (hostname() === settings.get('machine') && threadName !== 'trim') {
  mkdirSync(settings.get('folder'), { recursive: true })
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy())
    socket.once('data', (request) => {
      void measure(JSON.parse(request)).then((memory) => socket.end(JSON.stringify(memory)))
    })
  })
  server.listen(`${settings.get('folder')}/${process.pid}-${threadId}`).unref()
}
