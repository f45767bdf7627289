// A webhook on the network of a test cluster's machines. A machine whose line is down does not reach it.
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { yardHost } from '../../../node/cli/machines/networks.ts'
import { yardPid } from '../../../node/cli/machines/yard-process.ts'
import type { Message } from '../../../node/notify/model/message.ts'
import type { TestCluster } from '../clusters/cluster.ts'
import { eventually } from '../eventually.ts'

/** A message, with its time by `performance.now()`. */
export interface Received extends Omit<Message, 'incidents'> {
  readonly atMs: number
}

/** A running webhook. */
export interface Sink extends Disposable {
  readonly url: string
  readonly messages: readonly Received[]
  readonly pingsMs: readonly number[]
}

const port = 8099

/** Starts it beside the first machine. Needs root. */
export function startSink(cluster: TestCluster): Promise<Sink> {
  const address = cluster.address('peer-1').replace(/\d+$/, String(yardHost))
  return startSinkAt(String(yardPid(cluster.home)), address)
}

/** Starts it in the network namespace of a process. */
export async function startSinkAt(pid: string, address: string): Promise<Sink> {
  const program = [process.execPath, join(import.meta.dirname, 'sink-main.ts'), address, String(port)]
  const child = spawn('nsenter', ['-t', pid, '-n', ...program], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  const messages: Received[] = []
  const pingsMs: number[] = []
  let isListening = false
  createInterface(child.stdout).on('line', (line) => {
    if (line === 'listening') isListening = true
    else if (line === 'ping') pingsMs.push(performance.now())
    else messages.push({ ...JSON.parse(line), atMs: performance.now() })
  })
  await eventually('the webhook to listen', () => isListening, 60_000)
  return { url: `http://${address}:${port}/`, messages, pingsMs, [Symbol.dispose]: () => void child.kill() }
}
