// Lists the chains of other programs' firewalls, from nftables and from the legacy iptables, whose rules nft does not
// see. It changes nothing.
import { runCommand } from '../../platform/processes.ts'
import { commandTimeoutMs } from '../limits.ts'
import { listTable } from '../nft.ts'
import { hasLegacyFilter } from '../tables/legacy.ts'
import { readIptables, readNftTable, type Table } from './chains.ts'
import { type ForeignChain, foreignChains } from './plan.ts'

/** A base chain with the rules of its table. */
export interface ListedChain {
  readonly chain: ForeignChain
  readonly table: Table
  /** The iptables that has listed it and must change it. Undefined for nft. */
  readonly iptables?: string
}

async function listIptables(program: string, ...chain: readonly string[]): Promise<Table> {
  const { stdout } = await runCommand(program, ['-w', '-S', ...chain], { timeoutMs: commandTimeoutMs })
  return readIptables(stdout)
}

const isOfIptables = ({ family, table, name }: ForeignChain): boolean =>
  family !== 'inet' && table === 'filter' && ['INPUT', 'FORWARD'].includes(name)

/** iptables refuses a whole chain for one match that nft has written, so its chains are left to it. */
async function readTable(name: string, chains: readonly ForeignChain[]): Promise<readonly ListedChain[]> {
  const iptables = `${chains[0]?.family}tables-nft`
  const whole = chains.every(isOfIptables) ? await listIptables(iptables) : undefined
  if (whole?.has('FORWARD') === true) return chains.map((chain) => ({ chain, table: whole, iptables }))
  const table = readNftTable(await listTable(name))
  return Promise.all(
    chains.map(async (chain) => {
      // It may still read a single chain of a table that it cannot list.
      const own = isOfIptables(chain) ? await listIptables(iptables, chain.name) : undefined
      return own?.has(chain.name) === true ? { chain, table: new Map([...table, ...own]), iptables } : { chain, table }
    }),
  )
}

/** Where nobody uses the legacy iptables it must not be asked: the question alone creates its tables. */
async function readLegacy(family: string): Promise<readonly ListedChain[]> {
  if (!hasLegacyFilter(family)) return []
  const iptables = `${family}tables-legacy`
  const table = await listIptables(iptables)
  return (['input', 'forward'] as const).map((hook) => ({
    chain: { family, table: 'filter', name: hook.toUpperCase(), hook },
    table,
    iptables,
  }))
}

/** The chains that filter incoming or forwarded packets. `listed` is what `nft list chains` prints. */
export async function readFirewalls(listed: string): Promise<readonly ListedChain[]> {
  const found: ListedChain[] = []
  const tables = Map.groupBy(foreignChains(listed), ({ family, table }) => `${family} ${table}`)
  for (const [name, chains] of tables) found.push(...(await readTable(name, chains)))
  return [...found, ...(await readLegacy('ip')), ...(await readLegacy('ip6'))]
}
