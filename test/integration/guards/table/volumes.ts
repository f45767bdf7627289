// The commands that read, replace or delete the data of volumes.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isAlreadyExists } from '../../../../node/client/errors.ts'
import {
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  secrets,
} from '../../../../node/client/resource-types.ts'
import { keySecretName } from '../../../../node/copies/api.ts'
import { setAside } from '../../../../node/objects/volumes/set-aside.ts'
import {
  type CopiedFields,
  copiedVolume,
  makeAssignment,
  makeRepository,
  makeSnapshot,
  testKey,
} from '../../../support/copies/fixtures.ts'
import { eventually } from '../../../support/eventually.ts'
import { makeClaim, makeUser, reportingNode } from '../../../support/volumes/volume-fixtures.ts'
import type { NodeBench } from '../benches/node.ts'
import type { Guard, Probe } from '../guard.ts'

const role = 'administrator'

/** Of a volume whose node is gone, and whose only copy is on this one. */
export const lastCopyOn = (holder: string): CopiedFields => ({
  home: 'gone',
  assignment: makeAssignment({ holders: [holder] }),
  record: { repositories: [makeRepository(holder, [makeSnapshot(1)])] },
})

/** Creates a claim and its volume, both of this name. Tells whether something is requested on the claim. */
export async function boundClaim(node: NodeBench, name: string, fields: CopiedFields = {}): Promise<Probe> {
  const claims = node.client.resource(persistentVolumeClaims)
  const metadata = { name, namespace: 'default', annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } }
  const { uid } = (await claims.create({ ...makeClaim({ volumeName: name }), metadata })).metadata
  await claims.patch(name, 'default', { status: { phase: 'Bound' } }, { subresource: 'status' })
  await createVolume(node, { name, ...fields }, uid)
  return node.changes(`/api/v1/namespaces/default/persistentvolumeclaims/${name}`)
}

async function createVolume({ client }: NodeBench, fields: CopiedFields, uid?: string): Promise<void> {
  const { metadata, spec } = copiedVolume({ home: 'ant', ...fields })
  const { name, annotations } = metadata
  const claimRef = { namespace: 'default', name, uid }
  await client.resource(persistentVolumes).create({ metadata: { name, annotations }, spec: { ...spec, claimRef } })
}

const content =
  (claim: string, request: string) =>
  async (node: NodeBench): Promise<Probe> => {
    await boundClaim(node, claim)
    writeFileSync(join(node.users.folder, 'volume.tar'), 'rows')
    return node.reachesKubelet(`${request}?name=${claim}`)
  }

const copy =
  (claim: string) =>
  async (node: NodeBench): Promise<Probe> => {
    await boundClaim(node, claim, lastCopyOn('ant'))
    try {
      await node.client
        .resource(secrets)
        .create({ metadata: { namespace: 'kube-system', name: keySecretName(testKey) } })
    } catch (error) {
      if (!isAlreadyExists(error)) throw error
    }
    return node.reachesKubelet('GET /shoal/copies/ant/')
  }

/** They share one node. */
export const volumeGuards: readonly Guard<NodeBench>[] = [
  {
    command: 'volume copies',
    args: 'default/listed',
    role,
    routes: ['GET /volumes/claim'],
    effect: "shows a claim's copies",
    arrange: async (node) => {
      await boundClaim(node, 'listed', lastCopyOn('ant'))
      return (printed) => printed.includes(makeSnapshot(1).id)
    },
  },
  {
    command: 'volume files',
    args: 'default/browsed',
    role,
    routes: ['GET /volumes/copy-password'],
    effect: 'reads the names in a copy',
    arrange: copy('browsed'),
  },
  {
    command: 'volume extract',
    args: 'default/extracted photo',
    role,
    routes: ['GET /volumes/copy'],
    effect: 'reads the data of a copy',
    arrange: copy('extracted'),
  },
  {
    command: 'volume backup',
    args: 'default/saved',
    role,
    routes: ['GET /volumes/content'],
    effect: 'reads the data',
    arrange: content('saved', 'GET /shoal/volume'),
  },
  {
    command: 'volume restore',
    args: 'default/restored volume.tar',
    role,
    needs: ['--yes'],
    routes: ['POST /volumes/content'],
    effect: 'replaces the data',
    arrange: content('restored', 'POST /shoal/volume'),
  },
  {
    command: 'volume revert',
    args: 'default/reverted',
    role,
    routes: ['POST /volumes/revert'],
    effect: 'replaces the data',
    arrange: content('reverted', 'POST /shoal/volume-revert'),
  },
  {
    command: 'volume abandon',
    args: 'default/lost',
    role,
    needs: ['--yes'],
    routes: ['POST /volumes/abandon'],
    waits: true,
    effect: 'gives up the data of a lost node',
    arrange: (node) => boundClaim(node, 'lost', { home: 'gone' }),
  },
  {
    command: 'volume abandon',
    args: 'default/alive',
    role,
    needs: ['--force', '--yes'],
    waits: true,
    effect: 'gives up the data of a running node',
    arrange: (node) => boundClaim(node, 'alive'),
  },
  {
    command: 'volume recover',
    args: 'default/copied',
    role,
    needs: ['--yes'],
    routes: ['POST /volumes/replace'],
    waits: true,
    effect: 'goes back to a copy',
    arrange: (node) => boundClaim(node, 'copied', lastCopyOn('ant')),
  },
  {
    command: 'volume move',
    args: 'default/moved',
    role,
    needs: ['--yes'],
    waits: true,
    effect: 'ends a Pod that nothing replaces',
    arrange: async (node) => {
      await node.client.resource(pods).create(makeUser('moved', 'ant'))
      return boundClaim(node, 'moved')
    },
  },
  {
    command: 'volume discard',
    args: 'aside',
    role,
    needs: ['--yes'],
    routes: ['POST /volumes/discard'],
    effect: 'deletes a volume that is set aside',
    arrange: async (node) => {
      await createVolume(node, { name: 'aside', annotations: { [setAside]: '2026-01-01T00:00:00Z' } })
      return node.changes('/api/v1/persistentvolumes/aside')
    },
  },
  {
    command: 'volume delete',
    args: 'default/unused',
    role,
    needs: ['--yes'],
    waits: true,
    effect: 'deletes a claim with its data',
    arrange: (node) => boundClaim(node, 'unused'),
  },
  {
    command: 'volume purge',
    role,
    needs: ['--all', '--yes'],
    routes: ['POST /volumes/purge'],
    effect: 'deletes what is kept of deleted claims',
    arrange: async (node) => {
      const deleted = [{ volume: 'kept', claim: 'default/kept', deletedMs: Date.now() }]
      await node.client.resource(nodes).create(reportingNode('keeper', { deleted }))
      await eventually('the Node', () => node.access.nodes().some(({ metadata }) => metadata.name === 'keeper'))
      return node.changes('/api/v1/nodes/keeper')
    },
  },
]
