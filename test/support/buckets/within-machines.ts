// Lets the machines of a test cluster reach a server on the test's loopback, under the same address: they have networks
// of their own.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import type { TestCluster } from '../clusters/cluster.ts'

const forwarder = `
const net = require('node:net')
const [port, path] = process.argv.slice(1)
net.createServer((client) => require('node:stream').pipeline(client, net.connect(path), client, () => {})).listen(port, '127.0.0.1', () => console.log('open'))
process.stdin.resume().on('end', () => process.exit())
`

/** Opens the way for all machines; answers what closes it. It needs root. */
export async function openWithin(cluster: TestCluster, endpoint: string): Promise<() => void> {
  const { port } = new URL(endpoint)
  const path = join(cluster.home, 'bucket.sock')
  const server = createServer((client) => pipeline(client, connect(Number(port), '127.0.0.1'), client, () => undefined))
  await once(server.listen(path), 'listening')
  const children: ChildProcess[] = []
  for (const { machinePid } of (await cluster.local.pids()).values()) {
    const child = spawn('nsenter', ['-t', String(machinePid), '-n', process.execPath, '-e', forwarder, port, path], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    children.push(child)
    await once(child.stdout, 'data')
  }
  return () => {
    for (const child of children) child.kill()
    server.close()
  }
}
