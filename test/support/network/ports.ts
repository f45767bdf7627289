// Ports that stay a test's own while it does not listen on them: for a server that starts later or again, and for an
// address that refuses. A port that the kernel chose for `listen(0)` is no such port. Once it is closed, the kernel may
// give it to any test that runs beside this one.
import { createServer, type ListenOptions, type Server } from 'node:net'

/**
 * Above the ports of a peer, below those of Services and those that Linux chooses by itself (from 32768 on, by
 * default).
 */
const [first, count] = [12_000, 8_000]
/** Each process begins elsewhere: what a process has just left may still be dialled. */
let next = process.pid * 101

/** Undefined if somebody else listens there. */
function listenOn(where: ListenOptions): Promise<Server | undefined> {
  return new Promise((resolve, reject) => {
    const server = createServer()
    server.once('error', (error: NodeJS.ErrnoException) =>
      error.code === 'EADDRINUSE' ? resolve(undefined) : reject(error),
    )
    server.listen(where, () => resolve(server))
  })
}

/**
 * Whether the port is free, and no test had claimed it. The claim is an abstract socket, which ends with this process.
 */
async function claimPort(port: number): Promise<boolean> {
  const claim = await listenOn({ path: `\0shoal-test-port-${port}` })
  if (claim === undefined) return false
  claim.unref()
  const probe = await listenOn({ port })
  if (probe === undefined) return false
  await new Promise((resolve) => probe.close(resolve))
  return true
}

/** A TCP port that is free at every address, and that no other test is given while this process lives. */
export async function reservePort(): Promise<number> {
  for (let tried = 0; tried < count; tried++) {
    const port = first + (next++ % count)
    if (await claimPort(port)) return port
  }
  throw new Error(`all ports from ${first} to ${first + count - 1} are taken`)
}
