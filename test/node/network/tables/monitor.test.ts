// The kernel's notifications about the ruleset, with a real nft and socat.
import { deepEqual } from 'node:assert/strict'
import { onOwnMachine, sources } from '../../../support/network/own-machine.ts'

const script = `
import { onRulesetChange } from '${sources}/network/tables/monitor.ts'
const readers = () => sh("awk '$2 == 12 && $4 == 40 { print $3 }' /proc/net/netlink")
let calls = 0
const ends = [() => calls++, () => {}].map((listener) => onRulesetChange({ clock: fastClock, logger }, listener))
const isTold = async (command) => {
  await until(() => readers() !== '')
  calls = 0
  sh(command)
  await until(() => calls >= 2)
  return true
}
await until(() => readers() !== '')
sh('nft "add table ip shoal; add chain ip shoal own; add rule ip shoal own counter; flush table ip shoal"')
await new Promise((resolve) => setTimeout(resolve, 200))
const found = {
  readers: readers().split('\\n').length,
  own: calls > 0,
  flush: await isTold('nft flush ruleset'),
  lostReader: await isTold('kill ' + readers()),
  policy: await isTold('iptables-nft -P FORWARD DROP'),
}
for (const end of ends) end()
await until(() => readers() === '')
answer(found)`

describe('network / tables / monitor', () => {
  it("tells of others' changes through one reader, which it restarts and ends", () => {
    deepEqual(onOwnMachine(script), { readers: 1, own: false, flush: true, lostReader: true, policy: true })
  }).timeout(60_000)
})
