// The actions of `bench year` on machines: joining and leaving, power cuts, and disks that are full or missing.
import { mkdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { persistentVolumes } from '../../../../node/client/resource-types.ts'
import { homeOf } from '../../../../node/objects/volumes/matching.ts'
import { isSetAside } from '../../../../node/objects/volumes/set-aside.ts'
import { chosen, type Owner } from './owner.ts'
import type { Step } from './steps.ts'

/** How long a disk is full or missing. */
const faultMs = 12_000

/** Waits until the daemon answers and is not in the middle of joining. */
async function isMember(owner: Owner, node: string): Promise<boolean> {
  let state = ''
  await owner.until(`the daemon of ${node} to answer`, async () => {
    state = (await owner.machines.local.daemonState(node)).state
    return state !== 'joining'
  })
  return state === 'member'
}

async function addNode(owner: Owner, step: Step): Promise<void> {
  const { machines, model } = owner
  const invitation = (await machines.shoal('token', 'create', '--uses', '2')).trim()
  const node = await machines.startSpare(model.nodes)
  await owner.until(`${node} to belong to no cluster`, async () => !(await isMember(owner, node)))
  await owner.insist(step, ['join', invitation, ...machines.on(node)], () => isMember(owner, node))
  model.nodes = [...model.nodes, node].toSorted()
}

/** A node does not leave while it has the data that a restore has replaced. */
async function discardSetAside(owner: Owner, node: string): Promise<void> {
  const { machines } = owner
  const setAside = async (): Promise<readonly string[]> => {
    const { items } = await machines.client.resource(persistentVolumes).list()
    return items.filter((one) => isSetAside(one) && homeOf(one) === node).map(({ metadata }) => metadata.name ?? '')
  }
  for (const name of await setAside()) await machines.shoal('volume', 'discard', name, '--yes')
  await owner.until('the discarded volumes to be deleted', async () => (await setAside()).length === 0)
}

async function removeNode(owner: Owner, step: Step): Promise<void> {
  const { machines, model } = owner
  const unpinned = model.nodes.filter((node) => node !== model.release.pinnedTo)
  const node = chosen(unpinned, step)
  await discardSetAside(owner, node)
  await owner.insist(step, ['leave', ...machines.on(node)], async () => !(await isMember(owner, node)))
  model.nodes = model.nodes.filter((other) => other !== node)
  model.forgetRevisions(({ pinnedTo }) => pinnedTo === node)
  await machines.disks.cutPower(machines.cluster, node)
}

function fillDisk(owner: Owner, step: Step): Promise<void> {
  return owner.machines.withFreeSpace(chosen(owner.model.nodes, step), 0, async () => {
    await sleep(faultMs)
    await owner.expectAnswerOrDiagnosis()
  })
}

function cutPower(owner: Owner, step: Step): Promise<void> {
  const { nodes } = owner.model
  return owner.cutPower(chosen([nodes, ...nodes.map((node) => [node])], step))
}

/** The folder of the volumes is empty for one boot, as if its disk were not mounted. */
async function bootWithoutDisk(owner: Owner): Promise<void> {
  const { machines, databaseNode } = owner
  const volumes = join(machines.disks.path(databaseNode), 'shoal/volumes')
  const disk = join(machines.disks.path(databaseNode), 'second-disk')
  const sync = () => machines.cluster.must('sync', '--file-system', volumes)
  await owner.cutPower([databaseNode], async () => {
    await rename(volumes, disk)
    await mkdir(volumes)
    await sync()
  })
  await sleep(faultMs)
  await owner.expectAnswerOrDiagnosis()
  await owner.cutPower([databaseNode], async () => {
    await rm(volumes, { recursive: true })
    await rename(disk, volumes)
    await sync()
  })
}

/** By their names in a step. */
export const nodeActions = {
  'add-node': addNode,
  'remove-node': removeNode,
  'fill-disk': fillDisk,
  'cut-power': cutPower,
  'boot-without-disk': bootWithoutDisk,
}
