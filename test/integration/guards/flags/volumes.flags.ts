// The flags that say which copy of a volume a command takes, and where it goes.
import { ifAlreadyExists } from '../../../../node/client/errors.ts'
import { nodes, secrets } from '../../../../node/client/resource-types.ts'
import { keySecretName } from '../../../../node/copies/api.ts'
import { makeAssignment, makeRepository, makeSnapshot, testKey } from '../../../support/copies/fixtures.ts'
import { makeNode } from '../../../support/volumes/volume-fixtures.ts'
import type { NodeBench } from '../benches/node.ts'
import type { FlagRow, FlagTable } from '../flag-table.ts'
import type { Probe } from '../guard.ts'
import { boundClaim } from '../table/volumes.ts'

const older = makeSnapshot(1, Date.now() - 7_200_000)
const newer = makeSnapshot(2, Date.now())
const newerRepository = `${testKey}-2-97`
let claims = 0

/** Creates `$CLAIM`, with copies in two repositories. Returns its name, and whether something is requested on it. */
async function withTwoCopies(node: NodeBench, home: string): Promise<readonly [string, Probe]> {
  const name = `data${++claims}`
  const repositories = [makeRepository('ant', [older]), makeRepository('ant', [newer], { name: newerRepository })]
  const key = { metadata: { namespace: 'kube-system', name: keySecretName(testKey) } }
  await node.client.resource(secrets).create(key).catch(ifAlreadyExists(undefined))
  node.users.variables.set('$CLAIM', `default/${name}`)
  const assignment = makeAssignment({ holders: ['ant'] })
  return [name, await boundClaim(node, name, { home, assignment, record: { repositories } })]
}

const reading = (command: string, args: string): FlagRow<NodeBench> => ({
  command,
  args,
  unless: ['--at=1h', `--from=${older.id}`],
  effect: 'reads the newest copy',
  arrange: async (node) => {
    await withTwoCopies(node, 'gone')
    return node.reachesKubelet(newerRepository)
  },
})

const replacing = (command: string, home: string, flag: string, value: string): FlagRow<NodeBench> => ({
  command,
  args: '$CLAIM --yes',
  role: 'administrator',
  unless: [`${flag}=${value}`],
  waits: true,
  rearranges: true,
  effect: `leaves the choice to the cluster`,
  arrange: async (node) => {
    await node.client.resource(nodes).create(makeNode('bee')).catch(ifAlreadyExists(undefined))
    const [name, hasActed] = await withTwoCopies(node, home)
    const read = () => node.api.http('GET', `/api/v1/namespaces/default/persistentvolumeclaims/${name}`)
    const lacksValue = async () => !new RegExp(`\\b${value}\\b`).test((await read()).text)
    return Object.assign(lacksValue, { hasActed })
  },
})

/** See flag-table.ts. */
export const flagTable: FlagTable = {
  onNode: [
    reading('volume files', '$CLAIM'),
    reading('volume extract', '$CLAIM photo'),
    replacing('volume recover', 'gone', '--from', older.id),
    replacing('volume recover', 'gone', '--to', 'ant'),
    replacing('volume move', 'ant', '--to', 'bee'),
    {
      command: 'volume revert',
      args: 'default/reverted',
      unless: ['--steps=2'],
      effect: 'goes back to the last version',
      arrange: async (node) => {
        await boundClaim(node, 'reverted')
        return node.reachesKubelet(/volume-revert(?!.*steps=2)/)
      },
    },
  ],
}
