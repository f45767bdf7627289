// Preloaded by `bench soak` into each thread of the server's daemon and edge process: reports the thread's memory after
// a full collection and what malloc holds, and writes heap snapshots. It is JavaScript because the loader of TypeScript
// would add to the heap.
import { mkdirSync } from 'node:fs'
import { createServer } from 'node:net'
import { hostname } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { getHeapSpaceStatistics, writeHeapSnapshot } from 'node:v8'
import { isMainThread, threadId, threadName } from 'node:worker_threads'

const settings = new URL(import.meta.url).searchParams
const programName = () => (process.title.includes('edge') ? 'edge' : 'daemon')

/** See mallinfo2(3) and malloc_trim(3). */
async function loadAllocator() {
  const { default: koffi } = await import('koffi')
  const libc = koffi.load('libc.so.6')
  const fields = 'arena ordblks smblks hblks hblkhd usmblks fsmblks uordblks fordblks keepcost'.split(' ')
  const statistics = koffi.struct(Object.fromEntries(fields.map((name) => [name, 'size_t'])))
  return { info: libc.func('mallinfo2', statistics, []), trim: libc.func('int malloc_trim(size_t pad)') }
}

let allocator

/** The allocator belongs to the whole process, so only the daemon's main thread answers. */
async function trimAllocator() {
  if (!isMainThread || programName() !== 'daemon') return undefined
  allocator ??= await loadAllocator()
  allocator.trim(0)
  const { uordblks, hblkhd } = allocator.info()
  return { allocatedBytes: uordblks + hblkhd }
}

async function measure({ snapshotPrefix }) {
  const collect = globalThis.gc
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
  const program = programName()
  const thread = isMainThread ? 'main' : threadName
  if (snapshotPrefix !== undefined) writeHeapSnapshot(`${snapshotPrefix}-${program}-${thread}.heapsnapshot`)
  return { program, isMainThread, heapBytes, externalBytes }
}

if (hostname() === settings.get('machine')) {
  mkdirSync(settings.get('folder'), { recursive: true })
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy())
    socket.once('data', (data) => {
      const request = JSON.parse(data)
      const answer = request.trim ? trimAllocator() : measure(request)
      void answer.then((memory) => socket.end(JSON.stringify(memory)))
    })
  })
  server.listen(`${settings.get('folder')}/${process.pid}-${threadId}`).unref()
}
