// Reads from the API what disruption budgets count on some machines. Loaded by a leader that gives turns.
import type { Client } from '../client/client.ts'
import { podDisruptionBudgets, pods } from '../client/resource-types.ts'
import { fitsBeside, type Shares, sharesOf } from './budget-shares.ts'
import type { Machine } from './machines.ts'

/** By the machines' names; undefined if there is no budget at all. */
export async function readShares(
  client: Client,
  machines: readonly Machine[],
): Promise<ReadonlyMap<string, Shares> | undefined> {
  const budgets = (await client.resource(podDisruptionBudgets).list()).items
  if (budgets.length === 0) return undefined
  const shares = new Map<string, Shares>()
  for (const { name } of machines) {
    const { items } = await client.resource(pods).list({ fieldSelector: `spec.nodeName=${name}` })
    shares.set(name, sharesOf(items, budgets))
  }
  return shares
}

/** Those of the machines that the budgets allow to be away together. The first is always among them. */
export async function withinBudgets(client: Client, machines: readonly Machine[]): Promise<readonly Machine[]> {
  const shares = await readShares(client, machines)
  const taken: Machine[] = []
  for (const machine of machines) {
    if (
      fitsBeside(
        shares?.get(machine.name),
        taken.map(({ name }) => shares?.get(name)),
      )
    )
      taken.push(machine)
  }
  return taken
}
