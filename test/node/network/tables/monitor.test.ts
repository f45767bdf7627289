// The kernel's notifications about the ruleset, with a real nft and socat.
import { deepEqual } from 'node:assert/strict'
import { onOwnMachine, sources } from '../../../support/network/own-machine.ts'

const script = `
import { transact } from '${sources}/network/nft.ts'
import { foreignEdits, onRulesetChange } from '${sources}/network/tables/monitor.ts'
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
const editsBy = async (change) => {
  const before = foreignEdits()
  await change()
  // Notifications keep their order, so those of the change have been read by then.
  await isTold('nft "add table ip other; delete table ip other"')
  return foreignEdits() - before
}
const isQuiet = async () => {
  calls = 0
  await new Promise((resolve) => setTimeout(resolve, 300))
  return calls === 0
}
await isTold('nft "add table ip other"')
while (!(await isQuiet()));
await transact('add table ip shoal; add chain ip shoal own; add set ip shoal some { type mark; elements = { 1 }; }')
const found = {
  readers: readers().split('\\n').length,
  own: !(await isQuiet()),
  edits: [
    await editsBy(() => transact('add rule ip shoal own counter')),
    await editsBy(() => transact('add rule ip shoal missing counter').catch(() => {})),
    await editsBy(() => sh('nft flush set ip shoal some')),
  ],
  flush: await isTold('nft flush ruleset'),
  policy: await isTold('iptables-nft -P FORWARD DROP'),
  lostReader: await isTold('kill ' + readers()),
}
for (const end of ends) end()
await until(() => readers() === '')
answer(found)`

describe('network / tables / monitor', () => {
  it("tells of others' changes through one reader, which it restarts and ends", () => {
    const told = { flush: true, lostReader: true, policy: true }
    deepEqual(onOwnMachine(script), { readers: 1, own: false, edits: [0, 0, 1], ...told })
  }).timeout(60_000)
})
