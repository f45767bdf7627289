// What a yard of root takes of the host's network: a subnet, a link, a table that masquerades, and forwarding. Several
// yards share these, so each change is made under one lock, and what they must know of each other is kept in the
// kernel.
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { withFileLock } from '../../platform/file-lock.ts'
import { isIpv6On } from '../../platform/ipv6.ts'
import { runCommand } from '../../platform/processes.ts'
import { subnetTaken, yardFailed } from '../errors.ts'
import { ip, nft, runIn } from './commands.ts'
import { addressIpv6, type YardConfig } from './layout.ts'
import { yardHost } from './networks.ts'

/** The host is this host of a yard's subnet. */
const hostNumber = 253
const subnetCount = 256
/** Others hold the lock for a few commands; beyond this the command fails. */
const lockTimeoutMs = 60_000
const forwardSetting = '/proc/sys/net/ipv4/ip_forward'
/**
 * An empty table, there while forwarding is on for yards alone. Like the setting it belongs to one network namespace
 * and one boot.
 */
const forwardMark = 'shoal-forward-was-off'

const linkName = (id: string): string => `shoal-${id}`
/** The yard's end of the link, until the yard takes it. */
const innerName = (id: string): string => `shoal-${id}-y`

/**
 * The network namespace itself is the file that is locked: it is what the yards share, and it leaves nothing behind.
 */
const locked = <T>(work: () => Promise<T>): Promise<T> =>
  withFileLock('/proc/self/ns/net', AbortSignal.timeout(lockTimeoutMs), work)

/**
 * A third octet whose network is in none of `routes`. `earlier` is preferred; with `mustStay`, no other will do.
 * Throws SHOAL_SUBNET_TAKEN.
 */
export function chooseSubnet(routes: string, earlier: number | undefined, mustStay: boolean): number {
  const userOf = (subnet: number): string | undefined =>
    routes.split('\n').find((route) => route.includes(`10.213.${subnet}.`))
  if (earlier !== undefined) {
    const route = userOf(earlier)
    if (route === undefined) return earlier
    if (mustStay) throw subnetTaken.make({ network: `10.213.${earlier}.0/24`, route: route.trim() })
  }
  const free = Array.from({ length: subnetCount }, (_, subnet) => subnet).find((subnet) => userOf(subnet) === undefined)
  if (free === undefined)
    throw yardFailed.make({ step: 'find a network for the machines', reason: 'every /24 of 10.213.0.0/16 is in use' })
  return free
}

/**
 * Chooses a subnet as {@link chooseSubnet} does, and takes it by making the host's link with an address in it. The yard
 * must not run.
 */
export function claimSubnet(id: string, earlier: number | undefined, mustStay: boolean): Promise<number> {
  return locked(async () => {
    const link = linkName(id)
    // An `up` that was interrupted may have left one.
    await runCommand('ip', ['link', 'del', link])
    const subnet = chooseSubnet(
      await runIn(undefined, ['ip', '-4', 'route', 'show', 'table', 'all']),
      earlier,
      mustStay,
    )
    await ip(
      undefined,
      `link add ${link} type veth peer name ${innerName(id)}`,
      `addr add 10.213.${subnet}.${hostNumber}/24 dev ${link}`,
      ...(isIpv6On() ? [`addr add ${addressIpv6(subnet, hostNumber)}/64 dev ${link} nodad`] : []),
      `link set ${link} up`,
    )
    return subnet
  })
}

/** Has the host forward and masquerade what comes from a subnet that it has claimed. */
export function forwardFor(id: string, subnet: number): Promise<void> {
  const network = `10.213.${subnet}.0/24`
  const rule = `ip saddr ${network} ip daddr != ${network} masquerade`
  return locked(async () => {
    await nft(
      undefined,
      `table ip ${linkName(id)} {\n chain post {\n  type nat hook postrouting priority srcnat;\n  ${rule}\n }\n}\n`,
    )
    if (readFileSync(forwardSetting, 'utf8').trim() !== '0') return
    await nft(undefined, `table ip ${forwardMark}\n`)
    writeFileSync(forwardSetting, '1')
  })
}

/** Hands the other end of the claimed link to the yard, whose first process is `init`, as its way out. */
export async function linkHost({ id, subnet, homes }: YardConfig, init: number): Promise<void> {
  // With homes the host is behind the router in the middle, and so needs no route to their addresses.
  const attach =
    homes === undefined ? 'link set host0 master yard0' : `addr add 10.213.${subnet}.${yardHost}/24 dev host0`
  await ip(undefined, `link set ${innerName(id)} netns ${init}`)
  await ip(
    init,
    `link set ${innerName(id)} name host0`,
    attach,
    'link set host0 up',
    `route add default via 10.213.${subnet}.${hostNumber}`,
  )
  await forwardFor(id, subnet)
}

/** Removes a yard's link and table. If forwarding was turned on for yards, the last of them turns it off. */
export function unlinkHost(id: string, home: string): Promise<void> {
  return locked(async () => {
    // What is not there any more is no failure: the commands are asked to remove, not to find.
    await runCommand('ip', ['link', 'del', linkName(id)])
    await runCommand('nft', ['delete', 'table', 'ip', linkName(id)])
    // An earlier version keeps the mark in the home.
    const markFile = join(home, 'forward-was-off')
    if (existsSync(markFile)) {
      await nft(undefined, `table ip ${forwardMark}\n`)
      rmSync(markFile)
    }
    const othersRun = /^\s*shoal-[0-9a-f]{6}:/m.test(readFileSync('/proc/self/net/dev', 'utf8'))
    if (othersRun) return
    const wasMarked = (await runCommand('nft', ['delete', 'table', 'ip', forwardMark])).status === 0
    if (wasMarked) writeFileSync(forwardSetting, '0')
  })
}
