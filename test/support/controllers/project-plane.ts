// Controllers and scheduler in virtual time, with machines in sites and the objects of one deployed project.
import type { Deployment, DeploymentSpec } from '../../../node/objects/generated/apps-v1.ts'
import type { Node, Pod, PodSpec, Service } from '../../../node/objects/generated/core-v1.ts'
import { zoneLabel } from '../../../node/objects/node-address.ts'
import { isPodActive } from '../../../node/objects/pods/lifecycle.ts'
import { managerLabel, projectLabel, serviceLabel, webPortName } from '../../../node/objects/pods/projects.ts'
import { ControlPlane } from './control-plane.ts'
import { makeClaim, makeClass } from '../volumes/volume-fixtures.ts'

const deployments = '/apis/apps/v1/namespaces/default/deployments'
const labelsOf = (service: string) => ({ [managerLabel]: 'shoal', [projectLabel]: 'shop', [serviceLabel]: service })

/** The part of a Pod's spec that pins it to a machine. */
export const pinnedTo = (name: string): Partial<PodSpec> => ({ nodeSelector: { 'kubernetes.io/hostname': name } })

/** The part of a Pod's spec that reserves memory. A machine has 4Gi. */
export const reserving = (memory: string): Partial<PodSpec> => ({
  containers: [{ name: 'main', image: 'app', resources: { requests: { memory } } }],
})

/** See the head of this file. */
export class ProjectPlane extends ControlPlane {
  /** Adds the public machine `server`, `box-1` and `box-2` in one home, and `far` in another. */
  addHomes(): void {
    const zones = { server: 'rented', 'box-1': 'home', 'box-2': 'home', far: 'other-home' }
    for (const [index, [name, zone]] of Object.entries(zones).entries()) {
      const addresses = [
        { type: 'InternalIP', address: `10.200.0.${index + 1}` },
        { type: 'ExternalIP', address: name === 'server' ? '203.0.113.1' : `192.168.1.${index}` },
      ]
      this.addNode(name)
      this.api.change(`/api/v1/nodes/${name}`, (node: Node) => ({
        ...node,
        metadata: { ...node.metadata, labels: { ...node.metadata.labels, [zoneLabel]: zone } },
        status: { ...node.status, addresses },
      }))
    }
  }

  /** Adds the Service that a host has before its Ingress is written. */
  addHost(): void {
    const service: Service = {
      metadata: { name: 'web-http', labels: labelsOf('web') },
      spec: { selector: labelsOf('web'), ports: [{ port: 80, targetPort: webPortName }] },
    }
    this.api.put('/api/v1/namespaces/default/services', service)
  }

  /** Deploys a service, and lets its Pods start. */
  async addService(name: string, replicas = 1, pod: Partial<PodSpec> = {}): Promise<void> {
    const labels = labelsOf(name)
    this.deploy(name, replicas, 'app', {
      selector: { matchLabels: labels },
      strategy: { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
      template: { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'app' }], ...pod } },
    })
    await this.runKubelets()
  }

  /** Deploys the service `db` with a volume. */
  async addDatabase(pod: Partial<PodSpec> = {}): Promise<void> {
    this.api.put('/apis/storage.k8s.io/v1/storageclasses', makeClass({ metadata: { name: 'local' } }))
    this.api.put('/api/v1/namespaces/default/persistentvolumeclaims', makeClaim({ storageClassName: 'local' }))
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
    await this.addService('db', 1, { volumes, ...pod })
  }

  /** Changes the Deployment of a service, and lets that take effect. */
  async change(name: string, spec: Partial<DeploymentSpec>, annotations: Record<string, string> = {}): Promise<void> {
    this.api.change(`${deployments}/${name}`, (old: Deployment) => ({
      ...old,
      metadata: { ...old.metadata, annotations: { ...old.metadata.annotations, ...annotations } },
      spec: old.spec && { ...old.spec, ...spec },
    }))
    await this.runKubelets()
  }

  /** Rolls out a revision whose Pods have these annotations. */
  async update(name: string, annotations: Record<string, string>): Promise<void> {
    const template = this.deployment(name)?.spec?.template
    await this.change(name, { template: { ...template, metadata: { ...template?.metadata, annotations } } })
  }

  /** The Pods of a service that are not ending. */
  podsOf(service: string): readonly Pod[] {
    return this.pods().filter((pod) => isPodActive(pod) && pod.metadata.labels?.[serviceLabel] === service)
  }

  /** Their machines, sorted. */
  placesOf(service: string): readonly string[] {
    return this.podsOf(service)
      .map(({ spec }) => spec?.nodeName ?? '')
      .sort()
  }
}
