// Replacing tables with a real nft: the result equals a fresh load, and the table itself stays.
import { deepEqual } from 'node:assert/strict'
import { onOwnMachine, sources } from '../../../support/network/own-machine.ts'

const prelude = `
import { replaceTables } from '${sources}/network/tables/replace.ts'
const table = (...lines) => ['add table ip shoal', 'delete table ip shoal', 'table ip shoal {', ...lines, '}'].join('\\n  ').replaceAll(/\\n  (?=table|delete)/g, '\\n')
const rules = (name, range, type = 'ipv4_addr') => table(
  'set kept { type ' + type + '; flags interval; auto-merge; elements = { ' + range + ' }; }',
  'chain ' + name + ' { counter; }',
  'map to_' + name + ' { type mark : verdict; elements = { 1 : jump ' + name + ' }; }',
  'chain input { type filter hook input priority 0; meta mark vmap @to_' + name + '; }',
)
const handle = () => sh('nft --handle list table ip shoal | sed -n 1p')
const compare = async (next, previous) => {
  const before = handle()
  await replaceTables(next, previous)
  const [after, replaced] = [handle(), sh('nft list ruleset | sort')]
  sh('nft flush ruleset')
  await replaceTables(next, previous)
  answer({ isKept: before === after, isRight: replaced === sh('nft list ruleset | sort') })
}
const first = rules('old', '192.0.2.0/24')
await replaceTables(first)
`

const underLoad = `
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { NftDriver } from '${sources}/network/proxy/nft-driver.ts'
sh('ip addr add 10.96.0.80/32 dev lo')
await once(createServer((socket) => socket.end()).listen(81), 'listening')
const start = async () => {
  const driver = new NftDriver([{ family: 'IPv4', podCidr: '10.244.1.0/24', clusterCidr: '10.244.0.0/16', outside: 'lo' }], logger)
  await driver.apply([{ frontend: { address: '10.96.0.80', protocol: 'tcp', port: 80 }, backends: [{ address: '10.244.1.1', port: 81 }] }])
  driver.close()
}
const hooks = () => sh('nft --handle list ruleset | grep -E "(table|chain) "')
await start()
const before = hooks()
const failures = []
const visit = () => connect(80, '10.96.0.80').on('error', ({ code }) => failures.push(code)).on('close', visit).resume()
visit()
for (let count = 0; count < 10; count++) await start()
answer({ failures, isKept: hooks() === before })`

describe('network / tables / replace', function () {
  this.timeout(60_000)

  for (const [source, previous] of Object.entries({ 'the kernel': 'undefined', 'the previous script': 'first' })) {
    it(`leaves nothing of the old contents, as ${source} lists them`, () => {
      const found = onOwnMachine(`${prelude} await compare(rules('next', '192.0.2.64/26'), ${previous})`)
      deepEqual(found, { isKept: true, isRight: true })
    })
  }

  it('deletes the table if a set has changed its type', () => {
    const found = onOwnMachine(`${prelude} await compare(rules('old', '80-90', 'inet_service'))`)
    deepEqual(found, { isKept: false, isRight: true })
  })

  it('lets a daemon start without new hooks and without a failed connection', () => {
    deepEqual(onOwnMachine(underLoad), { failures: [], isKept: true })
  })
})
