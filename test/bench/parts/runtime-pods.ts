// What Pods cost in the container runtime: a sandbox and a container for each, by the three calls of the CRI that every
// kubelet makes. No kubelet on the same runtime can be faster. Kubelets leave them alone, since they lack Shoal's
// label.
import { Slots } from '../../../node/base/slots.ts'
import { runtimeError } from '../../../node/kubelet/errors.ts'
import { type Call, readDefinitions, RpcClient } from '../../../node/kubelet/rpc.ts'
import { machineFolders } from '../../../node/cli/machines/containerd-config.ts'
import type { BenchCluster } from '../cluster.ts'

const atATime = 2
const timeoutMs = 120_000
const definitions = new URL('../../../node/kubelet/runtime/cri.proto', import.meta.url)

/** Answers the id of the sandbox. */
async function makeOne(call: Call, name: string): Promise<string> {
  const linux = { securityContext: { namespaceOptions: { pid: 'CONTAINER' } } }
  const sandboxConfig = { metadata: { name, uid: name, namespace: 'bench' }, hostname: name, linux }
  const { podSandboxId } = await call<{ podSandboxId: string }>('RunPodSandbox', { config: sandboxConfig })
  const config = { metadata: { name: 'main' }, image: { image: 'busybox' }, command: ['sleep', '1000000'], linux }
  const { containerId } = await call<{ containerId: string }>('CreateContainer', {
    podSandboxId,
    config,
    sandboxConfig,
  })
  await call('StartContainer', { id: containerId })
  return podSandboxId
}

/** Makes so many Pods on the runtimes of the cluster, calls `whenRunning`, and removes them again. */
export async function withRuntimePods<Result>(
  cluster: BenchCluster,
  count: number,
  whenRunning: () => Result,
): Promise<Result> {
  const service = readDefinitions(definitions).lookupService('runtime.v1.RuntimeService')
  const machines = [...(await cluster.local.pids()).values()].map(({ machinePid }) => {
    const socket = `/proc/${machinePid}/root${machineFolders.socket}`
    const client = new RpcClient(socket, { timeoutMs, failed: (failure, cause) => runtimeError.make(failure, cause) })
    return { client, call: client.service(service), slots: new Slots(atATime) }
  })
  try {
    const places = Array.from({ length: count }, () => machines)
      .flat()
      .slice(0, count)
    const removals = await Promise.all(
      places.map(async ({ call, slots }, number) => {
        const id = await slots.run(() => makeOne(call, `bench-${number}`))
        return () => slots.run(() => call('RemovePodSandbox', { id }))
      }),
    )
    const result = whenRunning()
    await Promise.all(removals.map((remove) => remove()))
    return result
  } finally {
    for (const { client } of machines) client.close()
  }
}
