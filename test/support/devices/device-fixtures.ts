// Slices, classes and claims of devices for tests, as the API would store them.
import type {
  Device,
  DeviceClaim,
  DeviceClass,
  DeviceRequest,
  ExactDeviceRequest,
  ResourceClaim,
  ResourceSlice,
  ResourceSliceSpec,
} from '../../../node/objects/generated/resource-v1.ts'

export const gpuDriver = 'gpu.example.com'
export const devicesPath = '/apis/resource.k8s.io/v1'

/** `count` devices named gpu-0, gpu-1 and so on. */
export const gpus = (count: number, more: (at: number) => Partial<Device> = () => ({})): readonly Device[] =>
  Array.from({ length: count }, (_, at) => ({ name: `gpu-${at}`, ...more(at) }))

/** The one slice of a Node's pool, which has the Node's name. */
export function makeSlice(
  nodeName: string,
  devices: readonly Device[] | undefined,
  more: Partial<ResourceSliceSpec> = {},
  name = nodeName,
): ResourceSlice {
  return {
    metadata: { name },
    spec: {
      driver: gpuDriver,
      pool: { name: nodeName, generation: 1, resourceSliceCount: 1 },
      nodeName,
      devices,
      ...more,
    },
  }
}

/** The class `gpu`, of all devices of the driver. */
export const gpuClass = (more: Partial<DeviceClass['spec']> = {}): DeviceClass => ({
  metadata: { name: 'gpu' },
  spec: { selectors: selecting(`device.driver == "${gpuDriver}"`), ...more },
})

export const selecting = (expression: string): ExactDeviceRequest['selectors'] => [{ cel: { expression } }]

/** What a request for one device of the class `gpu` has, with these changes. */
export const wanted = (more: Partial<ExactDeviceRequest> = {}): ExactDeviceRequest => ({
  deviceClassName: 'gpu',
  allocationMode: 'ExactCount',
  ...(more.allocationMode === 'All' ? {} : { count: 1 }),
  ...more,
})

export const request = (name: string, more: Partial<ExactDeviceRequest> = {}): DeviceRequest => ({
  name,
  exactly: wanted(more),
})

export function makeDeviceClaim(
  name: string,
  requests: readonly DeviceRequest[] = [request('gpu')],
  more: DeviceClaim = {},
): ResourceClaim {
  return { metadata: { name, namespace: 'default' }, spec: { devices: { requests, ...more } } }
}
