// Starts the real kube-apiserver that Shoal is held against, out of conda-forge's build, with the features on that the
// release which Shoal speaks has on by default. It does not compare anything.
import { readFileSync } from 'node:fs'
import { delimiter, dirname } from 'node:path'
import { earlierNetwork } from '../../node/base/cluster-network.ts'
import { serviceNetworkIpv6 } from '../../node/resources/ranges.ts'
import { startControlPlane } from '../bench/parts/control-plane.ts'
import type { ControlPlane } from '../bench/parts/control-plane.ts'
import { condaProgram } from '../support/conda.ts'
import { eventually } from '../support/eventually.ts'
import { Server } from './server.ts'

/** The release of the real server. */
export const realRelease = '1.34.3'

/** On by default in 1.36, and known to 1.34 but off there. */
export const gates: readonly string[] = [
  'ClearingNominatedNodeNameAfterBinding',
  'ComponentFlagz',
  'ComponentStatusz',
  'ContainerRestartRules',
  'CustomCPUCFSQuotaPeriod',
  'DRAConsumableCapacity',
  'DRADeviceBindingConditions',
  'DRADeviceTaints',
  'DRAExtendedResource',
  'DRAPartitionableDevices',
  'DeploymentReplicaSetTerminatingReplicas',
  'EnvFiles',
  'HPAConfigurableTolerance',
  'HostnameOverride',
  'ImageVolume',
  'KubeletCrashLoopBackOffMax',
  'KubeletEnsureSecretPulledImages',
  'MutableCSINodeAllocatableCount',
  'MutatingAdmissionPolicy',
  'NodeLogQuery',
  'NominatedNodeNameForExpectation',
  'PodTopologyLabelsAdmission',
  'RelaxedServiceNameValidation',
  'ResourceHealthStatus',
  'StrictIPCIDRValidation',
  'WatchCacheInitializationPostStartHook',
]

/** The flag that switches them on, in any of Kubernetes' programs. */
export const gateFlags: readonly string[] = ['--feature-gates', gates.map((gate) => `${gate}=true`).join(',')]

/** Kinds that are finished in 1.36, and the version in which the real server has them. */
export const earlierVersions: ReadonlyMap<string, string> = new Map([
  ['MutatingAdmissionPolicy', 'admissionregistration.k8s.io/v1beta1'],
  ['MutatingAdmissionPolicyBinding', 'admissionregistration.k8s.io/v1beta1'],
])

const startMs = 180_000

/** A real control plane of one replica that serves. */
export interface RealServer extends ControlPlane {
  readonly server: Server
}

/** Resolves when the server is ready; with `controllers` the controller manager and the scheduler run too. */
export async function startRealServer({
  controllers = false,
  services = earlierNetwork.services,
} = {}): Promise<RealServer> {
  process.env['PATH'] = [dirname(condaProgram('kube-apiserver')), process.env['PATH']].join(delimiter)
  const versions = [...new Set(earlierVersions.values())].map((version) => `${version}=true`)
  const flags = [
    ...gateFlags,
    '--runtime-config',
    versions.join(','),
    '--service-cluster-ip-range',
    `${services},${serviceNetworkIpv6}`,
  ]
  const plane = await startControlPlane({ replicas: 1, controllers, flags })
  const server = new Server(readFileSync(plane.kubeconfig, 'utf8'))
  const end = async (): Promise<void> => {
    server.close()
    await plane.end()
  }
  const isReady = (): Promise<boolean> =>
    server.send({ method: 'GET', path: '/readyz' }).then(
      ({ code }) => code === 200,
      () => false,
    )
  try {
    await eventually('a ready kube-apiserver', isReady, startMs)
  } catch (error) {
    const lastWords = plane.lastWords().join('\n')
    await end()
    throw new Error(`kube-apiserver did not start: ${lastWords}`, { cause: error })
  }
  return { ...plane, server, end }
}
