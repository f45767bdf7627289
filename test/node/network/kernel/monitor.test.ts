// The kernel's notifications about devices and routes, with a real bridge and socat.
import { deepEqual } from 'node:assert/strict'
import { onOwnMachine, sources } from '../../../support/network/own-machine.ts'

const script = `
import { onNetworkChange } from '${sources}/network/kernel/monitor.ts'
let calls = 0
const end = onNetworkChange({ clock: fastClock, logger }, () => calls++)
const isQuietAfter = async (command) => {
  calls = 0
  sh(command)
  await new Promise((resolve) => setTimeout(resolve, 300))
  return calls === 0
}
const addPod = (name) =>
  'ip link add veth' + name + ' type veth peer name veth' + name + 'p; ip link set veth' + name + 'p up; ' +
  'ip link set veth' + name + ' master shoal0 up'
await until(() => sh("awk '$2 == 0 && $4 != 0' /proc/net/netlink") !== '')
sh('ip link set shoal0 down; ip link set shoal0 addrgenmode none; ip link set shoal0 up; ' + addPod('1'))
await until(() => calls > 0 && sh('ip link show shoal0').includes('state UP'))
while (!(await isQuietAfter('true')));
const quiet = { start: await isQuietAfter(addPod('2')), end: await isQuietAfter('ip link del veth2') }
sh('ip link set shoal0 down')
await until(() => calls > 0)
end()
answer(quiet)`

describe('network / kernel / monitor', () => {
  it('tells when the bridge goes down, but not when a Pod joins or leaves it', () => {
    deepEqual(onOwnMachine(script), { start: true, end: true })
  }).timeout(60_000)
})
