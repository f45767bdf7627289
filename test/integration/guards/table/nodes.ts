// The commands that remove nodes, change whom the cluster trusts, or replace its keys or its history.
import { mock } from 'node:test'
import { nodes } from '../../../../node/client/resource-types.ts'
import { readPeers } from '../../../../node/peer/records.ts'
import { eventually } from '../../../support/eventually.ts'
import { makeNode } from '../../../support/volumes/volume-fixtures.ts'
import type { NodeBench } from '../benches/node.ts'
import type { Guard, Probe } from '../guard.ts'
import { boundClaim, lastCopyOn } from './volumes.ts'

const role = 'administrator'

/** Whether the node `bee` has lost this role. */
const losesRole =
  ({ self }: NodeBench, first: 'peer' | 'guest'): Probe =>
  () =>
    readPeers(self.store).find(({ name }) => name === 'bee')?.role !== first

/** It is stopped, because a running node restarts when its role changes. */
const joinedAs =
  (first: 'peer' | 'guest') =>
  async (node: NodeBench): Promise<Probe> => {
    await node.cluster.join('bee', 'ant', first)
    await node.cluster.stop('bee')
    return losesRole(node, first)
  }

/** Whether the node was told to begin a new incarnation, which it then does. */
function beginsIncarnation(node: NodeBench): Probe {
  const { cluster, self } = node
  return async () => {
    if (cluster.recovering.has('ant')) await node.recover()
    return node.self !== self
  }
}

/** As after a contact with a node that has committed other entries, and is down now. */
async function forkFromBee({ cluster, self: { peer } }: NodeBench): Promise<void> {
  const bee = await cluster.join('bee', 'ant')
  await cluster.kill('bee')
  const status = peer.status.bind(peer)
  const history = { rollback: undefined, forkedFrom: [bee.peer.peerId] }
  mock.method(peer, 'status', () => ({ ...status(), history }))
}

/** Each row gets a cluster of its own. */
export const nodeGuards: readonly Guard<NodeBench>[] = [
  {
    command: 'leave',
    role: 'root',
    routes: ['POST /leave/drain'],
    effect: 'drains the node',
    arrange: async (node) => {
      await node.cluster.join('bee', 'ant')
      await node.client.resource(nodes).create(makeNode('bee'))
      return node.changes('/api/v1/nodes/ant')
    },
  },
  {
    command: 'leave',
    role: 'root',
    needs: ['--force'],
    routes: ['POST /leave'],
    effect: 'takes the last copy of a volume along',
    arrange: async (node) => {
      await node.cluster.join('bee', 'ant')
      await node.client.resource(nodes).create(makeNode('bee'))
      await boundClaim(node, 'data', lastCopyOn('ant'))
      return () => node.hasLeft
    },
  },
  {
    command: 'peer remove',
    args: 'bee',
    role,
    needs: ['--force'],
    routes: ['DELETE /peers/*'],
    effect: 'removes a running node',
    arrange: async (node) => {
      await node.cluster.join('bee', 'ant')
      return losesRole(node, 'peer')
    },
  },
  {
    command: 'peer trust',
    args: 'bee',
    role,
    unless: ['--revoke'],
    routes: ['PUT /peers/*'],
    effect: 'gives a guest the state and the keys',
    arrange: joinedAs('guest'),
  },
  {
    command: 'peer trust',
    args: 'bee',
    role,
    needs: ['--revoke'],
    effect: "deletes a node's state",
    arrange: joinedAs('peer'),
  },
  {
    command: 'keys rotate',
    role,
    needs: ['--yes'],
    routes: ['POST /keys/rotation'],
    waits: true,
    effect: 'ends all tokens',
    arrange:
      ({ self }) =>
      () =>
        self.peer.rotation.record() !== undefined,
  },
  {
    command: 'recover',
    role: 'owner',
    needs: ['--alone', '--yes'],
    unless: ['--json'],
    routes: ['POST /recovery'],
    waits: true,
    effect: 'drops the writes that only lost nodes have',
    arrange: async (node) => {
      const { cluster, self } = node
      for (const name of ['bee', 'cat']) await cluster.join(name, 'ant')
      await eventually('three voters', () => self.peer.voters().length === 3, 60_000)
      for (const name of ['bee', 'cat']) await cluster.kill(name)
      await eventually('the loss of the quorum', () => !self.peer.agreed.quorum(), 30_000)
      return beginsIncarnation(node)
    },
  },
  {
    command: 'recover',
    args: '--keep ant',
    role: 'owner',
    needs: ['--yes'],
    unless: ['--json'],
    routes: ['POST /fork'],
    waits: true,
    effect: 'drops the writes of the other side of a fork',
    arrange: async (node) => {
      await forkFromBee(node)
      return beginsIncarnation(node)
    },
  },
  {
    command: 'recover',
    args: '--keep ant --json',
    role,
    routes: ['GET /fork'],
    effect: 'shows how the sides of a fork differ',
    arrange: async (node) => {
      await forkFromBee(node)
      return (printed) => printed.includes('"sides"')
    },
  },
  {
    command: 'recover',
    role: 'owner',
    needs: ['--bump-revision', '--yes'],
    routes: ['POST /revision'],
    waits: true,
    effect: 'ends all watches',
    arrange: beginsIncarnation,
  },
  {
    command: 'recover',
    role: 'root',
    needs: ['--new-keys', '--yes'],
    routes: ['POST /keys'],
    effect: 'ends all kubeconfigs',
    arrange: ({ self: { peer } }) => {
      const before = peer.keys.authorityCertificate()
      // As after the loss of all nodes that could open the keys.
      mock.method(peer.keys, 'signers', () => [])
      return () => peer.keys.authorityCertificate() !== before
    },
  },
  {
    command: 'recover',
    role: 'root',
    needs: ['--rejoin'],
    routes: ['POST /rejoin'],
    effect: 'tells the node to drop its own writes',
    arrange: ({ self }) => {
      const rejoin = mock.method(self.peer.survivors, 'rejoin')
      return () => rejoin.mock.callCount() > 0
    },
  },
]
