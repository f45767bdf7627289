// The check of progress: while a fault lasts, the cluster takes writes and starts Pods, and what served keeps serving.
// It waits for conditions. How long they take is judged by `bench heal`.
import { eventually } from '../eventually.ts'
import type { Episode } from './episode.ts'
import { type FaultyCluster, pathOf, patienceMs } from './faulty-cluster.ts'

let deployments = 0

/** Deploys a Pod for each node. Resolves with the seconds until all were Ready, and scales it to 0. */
export async function startPods(on: FaultyCluster): Promise<number> {
  const startMs = performance.now()
  const name = `started-${++deployments}`
  const labels = { app: 'started', name }
  const replicas = on.cluster.names.length
  const containers = [{ name, image: 'busybox', command: ['sleep', '99999'] }]
  const template = { metadata: { labels }, spec: { terminationGracePeriodSeconds: 0, containers } }
  const body = { metadata: { name }, spec: { replicas, selector: { matchLabels: labels }, template } }
  const path = pathOf('deployments', 'apis/apps')
  const create = async () => [201, 409].includes((await on.ask({ method: 'POST', path, body })).status)
  await eventually('a Deployment to be created', create, patienceMs)
  const areReady = async () => (await on.readyPods(`name=${name}`)).length >= replicas
  await eventually(`${replicas} new Pods to be Ready`, areReady, patienceMs)
  const seconds = (performance.now() - startMs) / 1000
  const scale = { method: 'PATCH', path: `${path}/${name}`, body: { spec: { replicas: 0 } } } as const
  await eventually('a Deployment to be scaled', async () => (await on.ask(scale)).status === 200, patienceMs)
  return seconds
}

/** Resolves when every healthy node and the shared address have acknowledged a write. */
async function takesWrites(on: FaultyCluster): Promise<void> {
  for (const node of on.healthy) await eventually(`a write through ${node}`, () => on.write(node), patienceMs)
  await eventually('a write through the shared address', () => on.writeToSharedAddress(), patienceMs)
}

/** Whether the node neither leads nor runs the scheduler or the controllers, or has a new daemon without the fault. */
async function hasYielded({ on, fault, nodes: [node], daemonPid }: Episode): Promise<boolean> {
  if (fault.endsWithDaemon === true && (await on.daemonPid(node)) !== daemonPid) return true
  const { leader, works } = await on.status()
  return leader !== node && works.every(({ peer }) => peer !== node)
}

/** Whether the StatefulSet's Pod really runs, on the node that the API shows. Throws if it runs twice. */
async function runsOnce({ on, unique }: Episode): Promise<boolean> {
  const running: string[] = []
  for (const node of on.cluster.names) {
    if ((await on.processes(node, (words) => words.includes(unique))).length > 0) running.push(node)
  }
  if (running.length > 1) throw new Error(`${unique} runs on ${running.join(' and ')}`)
  const [pod] = await on.readyPods(`app=${unique}`)
  return pod !== undefined && pod.spec?.nodeName === running[0]
}

/** Throws unless the site serves through every node, from the same containers as before on the faulty one. */
export async function checkServing(episode: Episode): Promise<void> {
  const { on, fault, served } = episode
  await eventually('the Pod of the StatefulSet to run', () => runsOnce(episode), patienceMs)
  const port = await on.sitePort()
  for (const node of on.cluster.names) {
    const serves = async () => (await on.cluster.local.fetch(on.cluster.address(node), port, '/', 5_000)).ok
    await eventually(`the site to serve through ${node}`, serves, patienceMs)
  }
  if (fault.reboots === true) return
  const ready = await on.readyPods('app=web-svr')
  for (const { metadata, status } of served) {
    const now = ready.find((pod) => pod.metadata.uid === metadata.uid)?.status?.containerStatuses?.[0]?.containerID
    if (now !== status?.containerStatuses?.[0]?.containerID) throw new Error(`${metadata.name} no longer serves`)
  }
}

/** Throws unless the cluster works. Call it at once, so that the first Pods are made before the fault is known. */
export async function checkProgress(episode: Episode): Promise<void> {
  const { on, fault } = episode
  await startPods(on)
  await takesWrites(on)
  if (fault.disables === true) {
    await eventually('the node to give up the lead and the works', () => hasYielded(episode), patienceMs)
  }
  await startPods(on)
}
