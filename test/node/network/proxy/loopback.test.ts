// Host ports at 127.0.0.1, with a real nft and a Pod in a network namespace of its own: the machine reaches the Pod, and the Pod
// reaches nothing that listens on the machine's 127.0.0.1.
import { deepEqual } from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'

const sources = join(import.meta.dirname, '../../../../node/network/proxy')

const machine = `
import { spawn } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect } from 'node:net'
import { NftDriver } from '${sources}/nft-driver.ts'

const inPod = (script) => spawn('nsenter', ['--net=/proc/' + process.argv[1] + '/ns/net', process.execPath, '-e', script], { stdio: ['ignore', 'pipe', 'inherit'] })
const driver = new NftDriver([{ family: 'IPv4', podCidr: '10.244.1.0/24', clusterCidr: '10.244.0.0/16', outside: 'lo' }], { warn: console.error, info: () => undefined })
const rules = [{ frontend: { address: '127.0.0.1', protocol: 'tcp', port: 8080 }, backends: [{ address: '10.244.1.9', port: 80 }], stickySeconds: undefined }]
await driver.apply(rules)
driver.close()

const server = inPod("require('node:net').createServer((socket) => socket.end('the Pod')).listen(80, () => console.log('listens'))")
await once(server.stdout, 'data')
const client = connect({ host: '127.0.0.1', port: 8080, timeout: 5_000 })
client.on('timeout', () => client.destroy(new Error('nobody answers')))
const [answer] = await once(client, 'data')
server.kill()

// The second one takes the same way, so the first is lost when it has arrived.
const listener = createSocket('udp4').bind(9)
await once(listener, 'listening')
const heard = []
listener.on('message', (text) => heard.push(String(text)))
inPod("const socket = require('node:dgram').createSocket('udp4'); socket.send('to loopback', 9, '127.0.0.1', () => socket.send('to the machine', 9, '10.244.1.1', () => socket.close()))")
while (!heard.includes('to the machine')) await once(listener, 'message')
listener.close()
process.stdout.write(JSON.stringify([String(answer), heard]))
`

const shell = `ip link set lo up
unshare --net sleep infinity & pod=$!
until [ "$(readlink /proc/$pod/ns/net)" != "$(readlink /proc/self/ns/net)" ]; do sleep 0.01; done
ip link add shoal0 type veth peer name eth0 netns $pod; ip addr add 10.244.1.1/24 dev shoal0; ip link set shoal0 up
there() { nsenter --net=/proc/$pod/ns/net "$@"; }
there ip addr add 10.244.1.9/24 dev eth0; there ip link set eth0 up; there ip route add 127.0.0.1 via 10.244.1.1 src 10.244.1.9
exec "$0" --input-type=module -e "$1" $pod`

describe('network / proxy / loopback', () => {
  const inUserNamespace = ['--user', '--map-root-user']
  // There, newer kernels take no rules that rewrite addresses.
  it('leads from 127.0.0.1 into a Pod in a user namespace', () => check(inUserNamespace))
  it('leads from 127.0.0.1 into a Pod, and no Pod back', () => check(process.getuid?.() === 0 ? [] : inUserNamespace))

  function check(user: readonly string[]): void {
    const { stdout, stderr } = spawnSync('unshare', [...user, '--net', '--pid', '--fork', '--kill-child', '--mount-proc', 'bash', '-c', shell, process.execPath, machine], { encoding: 'utf8', timeout: 18_000, killSignal: 'SIGKILL' })
    deepEqual(JSON.parse(stdout || JSON.stringify(stderr)), ['the Pod', ['to the machine']])
  }
})
