// Runs a script as a machine with real devices and rules, in namespaces that end with it.
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'

/** The folder from which scripts import the daemon's sources. */
export const sources = join(import.meta.dirname, '../../../node')

const prelude = `
import { execFileSync } from 'node:child_process'
import { systemClock } from '${sources}/platform/clock.ts'
const sh = (text) => execFileSync('bash', ['-ec', text], { encoding: 'utf8' }).trim()
const until = async (check) => { while (!check()) await new Promise((resolve) => setTimeout(resolve, 20)) }
const answer = (value) => { process.stdout.write(JSON.stringify(value)); process.exit() }
const logger = { info() {}, warn() {}, error: console.error }
const clock = systemClock()
const fastClock = { ...clock, after: (ms, run) => clock.after(Math.min(ms, 100), run) }
sh('mount -t tmpfs none /run; ip link set lo up; ip link add shoal0 address 02:01:0a:f4:01:00 up type bridge; ip addr add 10.244.1.1/24 dev shoal0')
`

/** Returns what the script passes to `answer`, or else its errors. The machine's Pods have 10.244.1.0/24. */
export function onOwnMachine(script: string): unknown {
  const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
  const namespaces = [...user, '--net', '--pid', '--fork', '--kill-child', '--mount-proc']
  const { stdout, stderr } = spawnSync('unshare', [...namespaces, process.execPath, '--input-type=module'], {
    input: prelude + script,
    encoding: 'utf8',
    timeout: 55_000,
    killSignal: 'SIGKILL',
  })
  return JSON.parse(stdout || JSON.stringify(stderr))
}

/** A part of a script that adds a Pod at 10.244.1.9 and fd00::9. `pod` is its process; `inPod` starts a command there. */
export const withPod = `
import { spawn } from 'node:child_process'
import { once } from 'node:events'
const pod = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec sleep infinity'])
await once(pod.stdout, 'data')
const inPod = (...words) => spawn('nsenter', ['-t', String(pod.pid), '-n', ...words], { stdio: ['ignore', 'pipe', 'inherit'] })
sh('ip link add pod master shoal0 up type veth peer name eth0 netns ' + pod.pid + '; ip addr add fd00::1/64 dev shoal0 nodad')
await once(inPod('sh', '-c', \`ip link set lo up; ip link set eth0 up; ip addr add 10.244.1.9/24 dev eth0
  ip addr add fd00::9/64 dev eth0 nodad; ip route add default via 10.244.1.1\`), 'exit')
`
