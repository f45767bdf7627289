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
  remedy: 'Look at the runtime\'s own log; `shoal doctor` tells whether its socket answers.',
})

/** Whether an error says that a sandbox, container or image does not exist. */
export const isRuntimeNotFound = (error: unknown): boolean => runtimeError.is(error) && error.details.notFound

/** A call to a plugin failed: to a storage driver, say. */
export const pluginCallFailed = defineError<RuntimeFailure & { readonly plugin: string; readonly code: number }>({
  code: 'SHOAL_PLUGIN_CALL_FAILED',
  message: ({ plugin, call, reason }) => `${plugin} refused ${call}: ${reason}`,
  remedy: 'Look at the log of the plugin\'s own Pod on this peer; the kubelet asks again by itself.',
})

/** A plugin cannot be served by this kubelet. */
export const pluginRefused = defineError<{ readonly plugin: string; readonly reason: string }>({
  code: 'SHOAL_PLUGIN_REFUSED',
  message: ({ plugin, reason }) => `the plugin ${plugin} is not registered: ${reason}`,
  remedy: 'See the reason; the plugin\'s own manual tells which versions of Kubernetes it is made for.',
})

/** A Pod cannot have the devices that it asks for: now, or here at all. */
export const devicesFailed = defineError<{ readonly reason: string; readonly mayWait: boolean }>({
  code: 'SHOAL_DEVICES_FAILED',
  message: ({ reason }) => reason,
  remedy: 'Look at the log of the device plugin\'s own Pod on this peer, and at what `kubectl describe node` says of the resource.',
})

/** Somebody asks for the devices of a Pod that this kubelet does not have. */
export const podNotHere = defineError<{ readonly name: string; readonly namespace: string }>({
  code: 'SHOAL_POD_NOT_HERE',
  message: ({ name, namespace }) => `pod ${name} in namespace ${namespace} not found`,
  remedy: 'Ask the peer that runs it: `kubectl get pod -o wide` names it.',
})

/** A volume of a storage driver cannot be had, or not be let go, for a reason that the driver does not know of. */
export const csiFailed = defineError<{ readonly reason: string }>({
  code: 'SHOAL_CSI_FAILED',
  message: ({ reason }) => reason,
  remedy: 'See the reason; `kubectl get csinode` shows which storage drivers serve on which peer. The kubelet tries again by itself.',
})

/** An image archive could not be imported. */
export const imageLoadFailed = defineError<{ readonly archive: string; readonly reason: string }>({
  code: 'SHOAL_IMAGE_LOAD_FAILED',
  message: ({ archive, reason }) => `the image archive ${archive} could not be loaded: ${reason}`,
  remedy: 'Give a docker or OCI archive, as `docker save` or `skopeo copy` write it.',
})

/** What another peer has under an image's name is not taken. */
export const peerImageRefused = defineError<{ readonly image: string; readonly reason: string }>({
  code: 'SHOAL_PEER_IMAGE_REFUSED',
  message: ({ image, reason }) => `the image ${image} of another peer is not taken: ${reason}`,
  remedy: 'See the reason. `shoal image load` gives an image to all peers at once.',
})

/** The container runtime's own command failed. */
export const imageStoreFailed = defineError<{ readonly reason: string }>({
  code: 'SHOAL_IMAGE_STORE_FAILED',
  message: ({ reason }) => `the images of this machine could not be read or removed: ${reason}`,
  remedy: 'Check that containerd runs, and that its command `ctr` is installed. It is tried again.',
})

/** An image of this peer could not be given to another one. */
export const imageExportFailed = defineError<{ readonly image: string; readonly reason: string }>({
  code: 'SHOAL_IMAGE_EXPORT_FAILED',
  message: ({ image, reason }) => `the image ${image} could not be handed to another peer: ${reason}`,
  remedy: 'The peer that needs the image asks another one. Check that the temporary folder has room, and that the image is complete (ctr -n k8s.io images check).',
  exitStatus: 1,
})

/** A volume of a Pod cannot be set up; the text becomes the event of the Pod. One that is under way only takes long: its Pod waits, and nothing is wrong. */
export const volumeFailed = defineError<{ readonly volume: string; readonly reason: string; readonly isUnderWay?: boolean }>({
  code: 'SHOAL_VOLUME_FAILED',
  message: ({ volume, reason }) => `MountVolume.SetUp failed for volume "${volume}" : ${reason}`,
  remedy: 'See the reason; the kubelet tries again by itself.',
})

/** A path of the machine cannot be looked at, or made. */
export const pathFailed = defineError<{ readonly path: string; readonly reason: string }>({
  code: 'SHOAL_PATH_FAILED',
  message: ({ path, reason }) => `${path}: ${reason}`,
  remedy: 'Look whether the disk or the server that is mounted there works (findmnt names it); the kubelet tries again by itself.',
})

/** Something is still mounted in a folder that is to be removed. */
export const folderInUse = defineError<{ readonly folder: string; readonly mount: string; readonly reason: string }>({
  code: 'SHOAL_FOLDER_IN_USE',
  message: ({ folder, mount, reason }) => `${folder} is not removed, for something is still mounted at ${mount}: ${reason}`,
  remedy: 'Unmount it by hand (umount) if nobody needs it; the kubelet tries again by itself.',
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
  remedy: 'Create what the Pod refers to; the kubelet tries again by itself.',
})

/** A Pod needs something that this machine's kernel or container runtime cannot do. The reason ends with what to install. */
export const nodeUnable = defineError<{ readonly reason: string }>({
  code: 'SHOAL_NODE_UNABLE',
  message: ({ reason }) => reason,
  remedy: 'Do what the reason says, and the Pod starts by itself; or leave the field out of the Pod.',
})

/** Limits of a Pod or of its containers cannot be set at present. */
export const limitsFailed = defineError<{ readonly reason: string }>({
  code: 'SHOAL_LIMITS_FAILED',
  message: ({ reason }) => reason,
  remedy: 'A limit of memory cannot go below what is in use: raise it, or set the resizePolicy RestartContainer. The kubelet tries again by itself.',
})

/** A request to the kubelet's server that cannot be served. */
export const kubeletRefused = defineError<{ readonly httpStatus: number; readonly reason: string }>({
  code: 'SHOAL_KUBELET_REFUSED',
  message: ({ reason }) => reason,
  remedy: 'Check the names of Pod and container.',
})

export const kubeletCannotListen = defineError<{ readonly port: number; readonly reason: string }>({
  code: 'SHOAL_KUBELET_CANNOT_LISTEN',
  message: ({ port, reason }) => `the kubelet cannot listen on port ${port}: ${reason}`,
  remedy: 'Free the port (ss -ltnp names the program that uses it) or choose another with --kubelet-port.',
})
