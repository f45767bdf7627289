// How often nft is started until the rules are back after a flush. Pods wait for each start, and on a slow node a start
// takes long. The real nft runs behind a script that notes its arguments and makes it slow.
import { deepEqual } from 'node:assert/strict'
import { onOwnMachine, sources } from '../../../support/network/own-machine.ts'

const prelude = `
import { writeFileSync } from 'node:fs'
import { listChains } from '${sources}/network/nft.ts'
import { NftDriver } from '${sources}/network/proxy/nft-driver.ts'
import { foreignEdits, onRulesetChange } from '${sources}/network/tables/monitor.ts'
import { replaceTables } from '${sources}/network/tables/replace.ts'
const nft = sh('command -v nft')
writeFileSync('/run/nft', '#!/bin/sh\\necho "$*" >> /run/calls; sleep 0.1; exec ' + nft + ' "$@"', { mode: 0o755 })
process.env.PATH = '/run:' + process.env.PATH
const takeCalls = () => sh('touch /run/calls; cat /run/calls; : > /run/calls').split('\\n')
const listen = async () => {
  onRulesetChange({ clock, logger }, () => {})
  await until(() => sh("awk '$2 == 12 && $4 == 40' /proc/net/netlink") !== '')
}
const flush = async () => {
  const before = foreignEdits()
  sh(nft + ' flush ruleset')
  await until(() => foreignEdits() > before)
  takeCalls()
}
const script = 'add table ip shoal\\ndelete table ip shoal\\ntable ip shoal {\\n  chain own { counter; }\\n}'
`

describe('network / tables / restoring', function () {
  this.timeout(60_000)

  it('lists the rules twice for all who ask while nft is slow', () => {
    const found = onOwnMachine(`${prelude}
      const answers = [listChains()]
      for (let caller = 0; caller < 20; caller++) {
        await Promise.resolve()
        answers.push(listChains())
      }
      await Promise.all(answers)
      answer(takeCalls())`)
    deepEqual(found, ['list chains', 'list chains'])
  })

  it('creates a table that was reported as deleted with one transaction', () => {
    const found = onOwnMachine(`${prelude}
      await listen()
      await replaceTables(script)
      await flush()
      await replaceTables(script)
      answer([takeCalls(), sh(nft + ' list chains').includes('chain own')])`)
    deepEqual(found, [['-f -'], true])
  })

  it('keeps a table that is back already, and only replaces its contents', () => {
    const found = onOwnMachine(`${prelude}
      await listen()
      await replaceTables(script)
      await flush()
      sh(nft + ' "add table ip shoal; add chain ip shoal other"')
      const handle = () => sh(nft + ' --handle list table ip shoal | sed -n 1p')
      const before = handle()
      await replaceTables(script)
      answer({ isKept: handle() === before, chains: sh(nft + ' list chains').match(/chain \\w+/g) })`)
    deepEqual(found, { isKept: true, chains: ['chain own'] })
  })

  it('does not load the tables again for a list that is older than their load', () => {
    const found = onOwnMachine(`${prelude}
      const pods = { family: 'IPv4', podCidr: '10.244.1.0/24', clusterCidr: '10.244.0.0/16', outside: 'lo' }
      const driver = new NftDriver([pods], logger)
      await driver.apply([])
      sh(nft + ' flush ruleset')
      const first = await driver.isIntact()
      const during = driver.isIntact()
      await new Promise(setImmediate)
      await driver.apply([])
      answer([first, await during, await driver.isIntact()])`)
    deepEqual(found, [false, true, true])
  })
})
