// The control loops in virtual time, with what tests of claims of devices put into them and read back.
import { resultsOf } from '../../../node/objects/devices/claims.ts'
import type { Event, Pod, PodSpec } from '../../../node/objects/generated/core-v1.ts'
import type { ResourceClaim, ResourceSlice } from '../../../node/objects/generated/resource-v1.ts'
import { podCondition } from '../../../node/objects/pods/lifecycle.ts'
import { ControlPlane } from '../controllers/control-plane.ts'
import { devicesPath, gpuClass, makeDeviceClaim } from './device-fixtures.ts'
import { eventually } from '../eventually.ts'

export const claimsPath = `${devicesPath}/namespaces/default/resourceclaims`
export const podsPath = '/api/v1/namespaces/default/pods'

/** A Pod's spec with one claim, of the template `gpu`. */
export const ownClaim: Partial<PodSpec> = { resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 'gpu' }] }
/** The same with a claim that is there. */
export const sharedClaim = (name: string): Partial<PodSpec> => ({
  resourceClaims: [{ name: 'gpu', resourceClaimName: name }],
})

export class DevicePlane extends ControlPlane {
  /** The class `gpu`, and the template `gpu` for one device of it. */
  addClassAndTemplate(): void {
    this.api.put(`${devicesPath}/deviceclasses`, gpuClass({ extendedResourceName: 'example.com/gpu' }))
    const template = {
      metadata: { name: 'gpu' },
      spec: { metadata: { labels: { from: 'template' } }, spec: makeDeviceClaim('').spec },
    }
    this.api.put(`${devicesPath}/namespaces/default/resourceclaimtemplates`, template)
  }

  addSlice(slice: ResourceSlice): void {
    this.api.put(`${devicesPath}/resourceslices`, slice)
  }

  addPod(name: string, spec: Partial<PodSpec>): void {
    const pod: Pod = { metadata: { name }, spec: { containers: [{ name: 'main', image: 'busybox' }], ...spec } }
    this.api.put(podsPath, pod)
  }

  pod(name: string): Pod | undefined {
    return this.api.get<Pod>(`${podsPath}/${name}`)
  }

  claims(): readonly ResourceClaim[] {
    return this.api.all<ResourceClaim>(claimsPath)
  }

  /** `pool/device` of all that claims have, in order. */
  allocated(): readonly string[] {
    return this.claims()
      .flatMap(resultsOf)
      .map(({ pool, device }) => `${pool}/${device}`)
      .sort()
  }

  /** Reason and message of each event. */
  events(): readonly string[] {
    return this.api.all<Event>('/api/v1/events').map(({ reason, message }) => `${reason} ${message}`)
  }

  /** Lets time pass until something holds. Parts for devices are loaded on the way, which takes real time. */
  until<T>(what: string, look: () => T): Promise<NonNullable<T>> {
    return eventually(what, async () => {
      this.clock.advance(250)
      await this.run()
      return look()
    })
  }

  /** Waits until the Pod is bound; answers its Node. */
  bound(name: string): Promise<string> {
    return this.until(`${name} is bound`, () => this.pod(name)?.spec?.nodeName)
  }

  /** Waits until the Pod says that it waits for this reason. */
  async waits(name: string, reason: string): Promise<void> {
    await this.until(`${name} waits: ${reason}`, () =>
      podCondition(this.pod(name) ?? { metadata: {} }, 'PodScheduled')?.message?.includes(reason),
    )
  }
}
