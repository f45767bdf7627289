// Which addresses sandboxes get, and when they may start. The test plays the address manager on its real files.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { addressTurnMs, AddressTurns } from '../../../../node/kubelet/pod/address-turns.ts'
import { StartPace } from '../../../../node/kubelet/start-pace.ts'
import { networkName, nextAddresses, preferAddress } from '../../../../node/network/overlay/cni.ts'
import type { Pod } from '../../../../node/objects/generated/core-v1.ts'
import { settle } from '../../../support/api/fake-api.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const podCidrs = ['10.0.0.0/24', 'fd00::/64']
const prefixes = ['10.0.0.', 'fd00::']
const addressesOf = (host: number): string[] => prefixes.map((prefix) => `${prefix}${host}`)

describe('kubelet / pod / address turns', () => {
  let ipam: string
  let clock: ManualClock
  let turns: AddressTurns
  let workers: { pod: Pod; view: { addresses: readonly string[] } | undefined }[]
  /** Sandboxes whose start has begun. None ends by itself. */
  let begun: string[]

  beforeEach(() => {
    ipam = mkdtempSync(join(tmpdir(), 'shoal-ipam-'))
    mkdirSync(join(ipam, networkName))
    clock = new ManualClock()
    workers = []
    begun = []
    turns = new AddressTurns({
      clock,
      pace: new StartPace(clock, 2),
      workers: () => workers,
      nextAddresses: (wanted, avoided) => nextAddresses(ipam, podCidrs, wanted, avoided),
      preferAddress: (address) => preferAddress(ipam, podCidrs, address),
    })
  })
  afterEach(() => rmSync(ipam, { recursive: true }))

  const file = (name: string): string => join(ipam, networkName, name)

  /** Reserves the first free address after the last one, as host-local does. */
  function give(range: number): string {
    const lastFile = file(`last_reserved_ip.${range}`)
    let host = (existsSync(lastFile) ? Number(readFileSync(lastFile, 'utf8').at(-1)) : 1) + 1
    while (existsSync(file(`${prefixes[range]}${host}`))) host++
    const address = `${prefixes[range]}${host}`
    writeFileSync(file(address), 'sandbox')
    writeFileSync(lastFile, address)
    return address
  }

  async function pass(ms = 10): Promise<void> {
    await settle()
    clock.advance(ms)
    await settle()
  }

  async function giveNext(): Promise<string[]> {
    await pass()
    return [give(0), give(1)]
  }

  function addPod(host: number, phase: 'Running' | 'Failed' = 'Running'): void {
    const podIPs = addressesOf(host).map((ip) => ({ ip }))
    workers.push({ pod: { metadata: {}, spec: { containers: [] }, status: { phase, podIPs } }, view: undefined })
  }

  function start(name: string, host?: number, end = new Promise<void>(() => undefined)): Promise<void> {
    const begin = (): Promise<void> => {
      begun.push(name)
      return end
    }
    return turns.sandbox(begin, host === undefined ? [] : addressesOf(host))
  }

  it('starts the next sandbox as soon as the one before has both of its old addresses', async () => {
    void start('a', 7)
    void start('b', 3)
    await pass()
    equal(give(0), '10.0.0.7')
    await pass()
    deepEqual(begun, ['a'])
    equal(give(1), 'fd00::7')
    deepEqual(await giveNext(), addressesOf(3))
    deepEqual(begun, ['a', 'b'])
  })

  it('keeps the address of a Pod that has not asked yet from a new Pod, and from one whose own is taken', async () => {
    for (const host of [2, 4]) addPod(host)
    void start('new')
    deepEqual(await giveNext(), addressesOf(3))
    void start('displaced', 3)
    deepEqual(await giveNext(), addressesOf(5))
    void start('late', 2)
    deepEqual(await giveNext(), addressesOf(2))
  })

  it('starts new Pods at once if the others run or have ended', async () => {
    addPod(2)
    workers = workers.map(({ pod }) => ({ pod, view: { addresses: addressesOf(2) } }))
    addPod(3, 'Failed')
    for (const name of ['a', 'b', 'c']) void start(name)
    await settle()
    deepEqual(begun, ['a', 'b', 'c'])
  })

  it('lets a new Pod that is under way finish before it asks for an old address', async () => {
    const end = Promise.withResolvers<void>()
    void start('new', undefined, end.promise)
    void start('old', 7)
    deepEqual(await giveNext(), addressesOf(2))
    deepEqual(begun, ['new'])
    end.resolve()
    deepEqual(await giveNext(), addressesOf(7))
  })

  it('goes on after a sandbox that fails, and after one that hangs', async () => {
    const end = Promise.withResolvers<void>()
    const failed = rejects(start('fails', 2, end.promise), /no shim/)
    void start('hangs', 3)
    void start('last', 4)
    await pass()
    end.reject(new Error('no shim'))
    await failed
    await pass(addressTurnMs - 1)
    deepEqual(begun, ['fails', 'hangs'])
    await pass()
    deepEqual(await giveNext(), addressesOf(4))
  })
})
