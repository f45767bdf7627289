// The actions of `bench year` that change the project: deployments, rollbacks and undo.
import { ifNotFound } from '../../../../node/client/errors.ts'
import { namespaces, secrets } from '../../../../node/client/resource-types.ts'
import { required } from '../../../../protocol/base/assert.ts'
import type { Model, Release, Storage } from './model.ts'
import { chosen, type Owner } from './owner.ts'
import { namespace, writeProject, writeProxyProject } from './project.ts'
import type { Step } from './steps.ts'

/** Writes the release's compose file, and returns the command that deploys it. */
async function deployCommand({ machines, model }: Owner, release: Release): Promise<readonly string[]> {
  const folder = machines.path(namespace)
  await writeProject(folder, release, required(model.storages.get(release.database), 'a known database'))
  return ['deploy', folder, '--yes']
}

/** A command has reported that this release runs. */
async function recordRevision({ machines, model }: Owner, release: Release): Promise<void> {
  const { items } = await machines.client.resource(secrets).list({ namespace })
  const numbers = items.map(({ metadata }) => Number(/^shoal-revision-(\d+)$/.exec(metadata.name ?? '')?.[1] ?? 0))
  model.release = release
  model.revisions.set(Math.max(...numbers), release)
  for (const number of model.revisions.keys()) if (!numbers.includes(number)) model.revisions.delete(number)
}

/** Deploys without a fault. */
export async function deployRelease(owner: Owner, release: Release): Promise<void> {
  await owner.machines.shoal(...(await deployCommand(owner, release)))
  await recordRevision(owner, release)
}

/** If the command fails, the owner deploys the release again, or returns to the previous one. */
async function rollOut(owner: Owner, step: Step, release: Release, command: readonly string[]): Promise<void> {
  if (await owner.attempt(step, command)) return recordRevision(owner, release)
  await owner.expectAnswerOrDiagnosis()
  await deployRelease(owner, chosen([release, release, owner.model.release], step))
}

async function deploy(owner: Owner, step: Step, changes: Partial<Release>): Promise<void> {
  const release = owner.model.draft(changes)
  await rollOut(owner, step, release, await deployCommand(owner, release))
}

/** The owner agrees to an empty database. The old one must have all its rows when a rollback returns to it. */
function startDatabase(owner: Owner, step: Step, storage: Storage): Promise<void> {
  const database = `data-${owner.model.nextVersion}`
  owner.model.storages.set(database, storage)
  return deploy(owner, step, { database, pinnedTo: storage === 'folder' ? owner.databaseNode : undefined })
}

function otherServiceName({ release }: Model, step: Step): string {
  const names = ['db', 'postgres', 'store'].filter((name) => name !== release.service)
  return chosen(names, step)
}

async function rollBack(owner: Owner, step: Step): Promise<void> {
  const { revisions, release: current } = owner.model
  const [number, release] = chosen([...revisions].slice(0, -1), step)
  const consent = release.database === current.database ? [] : ['--yes']
  await rollOut(owner, step, release, ['rollback', String(number), '-p', namespace, ...consent])
}

/** A second `shoal undo` would revert the first, so the owner names the change. */
async function undoCommand({ machines }: Owner): Promise<readonly string[]> {
  const { changes } = JSON.parse(await machines.shoal('undo', '--dry-run', '--json', '-n', namespace))
  return ['undo', String(changes[0].id), '--yes']
}

async function undoDeployment(owner: Owner, step: Step): Promise<void> {
  const { model } = owner
  const before = model.release
  const changes = [{}, { setting: model.nextVersion }, { service: otherServiceName(model, step) }]
  await deployRelease(owner, model.draft(chosen(changes, step)))
  await owner.settle()
  await owner.insist(step, await undoCommand(owner))
  model.revisions.delete(Math.max(...model.revisions.keys()))
  model.release = before
}

/** Deletes a namespace, and waits until it is gone. */
export async function deleteNamespace(owner: Owner, name = namespace): Promise<void> {
  const resource = owner.machines.client.resource(namespaces)
  await resource.delete(name).catch(ifNotFound(undefined))
  await owner.until('the namespace to be deleted', async () => {
    const { items } = await resource.list()
    return items.every(({ metadata }) => metadata.name !== name)
  })
}

async function undoDeletion(owner: Owner, step: Step): Promise<void> {
  await deleteNamespace(owner)
  await owner.insist(step, await undoCommand(owner))
}

/** Whether or not the second project is refused, the site must keep its port. */
async function addSecondProxy(owner: Owner, step: Step): Promise<void> {
  const { machines, model } = owner
  const { name, address } = machines.local.machine(chosen(model.nodes, step))
  await writeProxyProject(machines.path('proxy'), name, address)
  const { succeeded } = await machines.start(['deploy', machines.path('proxy'), '--timeout', '20']).ended
  await owner.settle()
  if (succeeded) await machines.shoal('undeploy', 'proxy', '--yes')
}

/** By their names in a step. */
export const projectActions = {
  deploy: (owner, step) => deploy(owner, step, {}),
  'change-database': (owner, step) => deploy(owner, step, { setting: owner.model.nextVersion }),
  'rename-service': (owner, step) => deploy(owner, step, { service: otherServiceName(owner.model, step) }),
  'rename-volume': (owner, step) => startDatabase(owner, step, 'volume'),
  'use-folder': (owner, step) => startDatabase(owner, step, 'folder'),
  'import-folder': (owner, step) => {
    owner.model.storages.set(owner.model.release.database, 'imported')
    return deploy(owner, step, { pinnedTo: undefined })
  },
  'toggle-copies': (owner, step) => deploy(owner, step, { hasCopy: !owner.model.release.hasCopy }),
  rollback: rollBack,
  restart: (owner, step) => owner.insist(step, ['restart', '-p', namespace]),
  'undo-deploy': undoDeployment,
  'undo-deletion': undoDeletion,
  'second-proxy': addSecondProxy,
} satisfies Record<string, (owner: Owner, step: Step) => Promise<void>>
