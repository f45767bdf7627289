// The errors that the kubelet can end with. Errors of one Pod become its status and events; these here are for calls that
// a person or another zone made.
import { defineError } from '../base/errors.ts'
import { failureCode } from '../platform/failures.ts'

export interface RuntimeFailure {
  readonly call: string
  /** What the call named does not exist (any more). */
  readonly notFound: boolean
  readonly reason: string
  /** The runtime refused because the time that it was given is over. */
  readonly isLate?: boolean
  /** The runtime is older, or newer, than the call. */
  readonly isUnknownCall?: boolean
  /** The runtime has not answered at all, so that nothing is known of what the call named. */
  readonly isSilent?: boolean
}

/** A call to the container runtime failed. */
export const runtimeError = defineError<RuntimeFailure>({
  code: 'SHOAL_RUNTIME_FAILED',
  message: ({ call, reason }) => `the container runtime refused ${call}: ${reason}`,
  remedy: "Check the container runtime's log. `shoal doctor` tests its socket.",
})

/** Whether an error says that a sandbox, container or image does not exist. */
export const isRuntimeNotFound = (error: unknown): boolean => runtimeError.is(error) && error.details.notFound

/** A call to a plugin failed: to a storage driver, say. */
export const pluginCallFailed = defineError<RuntimeFailure & { readonly plugin: string; readonly code: number }>({
  code: 'SHOAL_PLUGIN_CALL_FAILED',
  message: ({ plugin, call, reason }) => `${plugin} refused ${call}: ${reason}`,
  remedy: "Check the log of the plugin's Pod on this node. The kubelet retries automatically.",
})

/** A plugin cannot be served by this kubelet. */
export const pluginRefused = defineError<{ readonly plugin: string; readonly reason: string }>({
  code: 'SHOAL_PLUGIN_REFUSED',
  message: ({ plugin, reason }) => `the plugin ${plugin} is not registered: ${reason}`,
  remedy: 'Check which Kubernetes versions the plugin supports.',
})

/** A Pod cannot have the devices that it asks for: now, or here at all. */
export const devicesFailed = defineError<{ readonly reason: string; readonly mayWait: boolean }>({
  code: 'SHOAL_DEVICES_FAILED',
  message: ({ reason }) => reason,
  remedy: "Check the log of the device plugin's Pod on this node, and the resource in `kubectl describe node`.",
})

/** Somebody asks for the devices of a Pod that this kubelet does not have. */
export const podNotHere = defineError<{ readonly name: string; readonly namespace: string }>({
  code: 'SHOAL_POD_NOT_HERE',
  message: ({ name, namespace }) => `pod ${name} in namespace ${namespace} not found`,
  remedy: "Send the request to the Pod's node. `kubectl get pod -o wide` shows it.",
})

/** A volume of a storage driver cannot be had, or not be let go, for a reason that the driver does not know of. */
export const csiFailed = defineError<{ readonly reason: string }>({
  code: 'SHOAL_CSI_FAILED',
  message: ({ reason }) => reason,
  remedy: "Check the node's storage drivers with `kubectl get csinode`. The kubelet retries automatically.",
})

/** An image archive could not be imported. */
export const imageLoadFailed = defineError<{ readonly archive: string; readonly reason: string }>({
  code: 'SHOAL_IMAGE_LOAD_FAILED',
  message: ({ archive, reason }) => `the image archive ${archive} could not be loaded: ${reason}`,
  remedy: 'Use a Docker or OCI archive, such as one from `docker save` or `skopeo copy`.',
})

/** What another peer has under an image's name is not taken. */
export const peerImageRefused = defineError<{ readonly image: string; readonly reason: string }>({
  code: 'SHOAL_PEER_IMAGE_REFUSED',
  message: ({ image, reason }) => `could not fetch the image ${image} from another node: ${reason}`,
  remedy: 'To load the image on all nodes, run `shoal image load`.',
})

/** The container runtime's own command failed. */
export const imageStoreFailed = defineError<{ readonly reason: string }>({
  code: 'SHOAL_IMAGE_STORE_FAILED',
  message: ({ reason }) => `the images on this node could not be read or removed: ${reason}`,
  remedy: 'Check that containerd is running and that `ctr` is installed. Shoal retries automatically.',
})

/** An image of this peer could not be given to another one. */
export const imageExportFailed = defineError<{ readonly image: string; readonly reason: string }>({
  code: 'SHOAL_IMAGE_EXPORT_FAILED',
  message: ({ image, reason }) => `the image ${image} could not be sent to another node: ${reason}`,
  remedy: 'Check that the temporary folder has free space, and that the image is complete (`ctr -n k8s.io images check`). The requesting node tries another source.',
  exitStatus: 1,
})

/** A volume of a Pod cannot be set up; the text becomes the event of the Pod. One that is under way only takes long: its Pod waits, and nothing is wrong. */
export const volumeFailed = defineError<{ readonly volume: string; readonly reason: string; readonly isUnderWay?: boolean }>({
  code: 'SHOAL_VOLUME_FAILED',
  message: ({ volume, reason }) => `MountVolume.SetUp failed for volume "${volume}" : ${reason}`,
  remedy: 'Fix the cause. The kubelet retries automatically.',
})

/** A path of the machine cannot be looked at, or made. */
export const pathFailed = defineError<{ readonly path: string; readonly reason: string }>({
  code: 'SHOAL_PATH_FAILED',
  message: ({ path, reason }) => `${path}: ${reason}`,
  remedy: 'Check the disk or server that is mounted there (`findmnt` shows it). The kubelet retries automatically.',
})

/** Something is still mounted in a folder that is to be removed. */
export const folderInUse = defineError<{ readonly folder: string; readonly mount: string; readonly reason: string }>({
  code: 'SHOAL_FOLDER_IN_USE',
  message: ({ folder, mount, reason }) => `${folder} was not removed, because something is still mounted at ${mount}: ${reason}`,
  remedy: 'If the mount is no longer needed, remove it with `umount`. The kubelet retries automatically.',
})

/** A handler for `catch`: a full or broken disk becomes volumeFailed, and so an event of the Pod. Every other error is thrown as it is. */
export const failedTo = (volume: string, what: string) => (error: unknown): never => {
  const code = failureCode(error)
  throw code === undefined ? error : volumeFailed.make({ volume, reason: `cannot ${what}: ${code}` }, error)
}

/** A container cannot be configured: a reference to a missing config map, secret or field. */
export const containerConfigFailed = defineError<{ readonly reason: string }>({
  code: 'SHOAL_CONTAINER_CONFIG_FAILED',
  message: ({ reason }) => reason,
  remedy: 'Create the missing object, or correct the Pod. The kubelet retries automatically.',
})

/** A Pod needs something that this machine's kernel or container runtime cannot do. The reason ends with what to install. */
export const nodeUnable = defineError<{ readonly reason: string }>({
  code: 'SHOAL_NODE_UNABLE',
  message: ({ reason }) => reason,
  remedy: 'Fix the cause, and the Pod starts automatically. Or remove the field from the Pod.',
})

/** Limits of a Pod or of its containers cannot be set at present. */
export const limitsFailed = defineError<{ readonly reason: string }>({
  code: 'SHOAL_LIMITS_FAILED',
  message: ({ reason }) => reason,
  remedy: 'A memory limit cannot be lower than the current usage. Raise it, or set resizePolicy to RestartContainer. The kubelet retries automatically.',
})

/** A request to the kubelet's server that cannot be served. */
export const kubeletRefused = defineError<{ readonly httpStatus: number; readonly reason: string }>({
  code: 'SHOAL_KUBELET_REFUSED',
  message: ({ reason }) => reason,
  remedy: 'Check the Pod and container names.',
})

export const kubeletCannotListen = defineError<{ readonly port: number; readonly reason: string }>({
  code: 'SHOAL_KUBELET_CANNOT_LISTEN',
  message: ({ port, reason }) => `the kubelet cannot listen on port ${port}: ${reason}`,
  remedy: 'Free the port (`ss -ltnp` shows which program uses it), or choose another with --kubelet-port.',
})
