// The annotations with which a Pod asks its node for behaviour of Docker that a Pod's spec cannot express. Pure.
import type { ObjectMeta } from '../generated/meta-v1.ts'

/** `true`: the Pod gets Docker's resolver address and other defaults. docs/compose.md lists them. */
export const dockerDefaultsAnnotation = 'shoal.dev/docker-defaults'
/** The user ID that owns those files of the Pod's ConfigMaps and Secrets that not every user may read. */
export const privateFilesOwnerAnnotation = 'shoal.dev/private-files-owner'
/** The signal that stops the Pod's main containers, such as `SIGINT` or `37`. */
export const stopSignalAnnotation = 'shoal.dev/stop-signal'
/** After running for this many seconds, a container is ready whatever its readiness probe would find. */
export const readyAfterAnnotation = 'shoal.dev/ready-after-seconds'
/** The names of the hostPath volumes that containers get as devices, separated by commas. */
export const devicesAnnotation = 'shoal.dev/devices'
/** A folder in which the Pod's containers get the node's `cp` and `tar`, their libraries, and `ld.so`. */
export const nodeCpAnnotation = 'shoal.dev/node-cp'

/** Where Docker's DNS server listens inside each container. */
export const dockerResolverAddress = '127.0.0.11'

/** A Pod or a Pod template. */
interface Annotated {
  readonly metadata?: ObjectMeta | undefined
}

/** Whether the Pod has {@link dockerDefaultsAnnotation}. */
export function hasDockerDefaults({ metadata }: Annotated): boolean {
  return metadata?.annotations?.[dockerDefaultsAnnotation] === 'true'
}

/** The value of {@link readyAfterAnnotation}, if it is valid. */
export function readyAfterMsOf({ metadata }: Annotated): number | undefined {
  const seconds = metadata?.annotations?.[readyAfterAnnotation] ?? ''
  return /^\d+$/.test(seconds) ? Number(seconds) * 1000 : undefined
}

/** Whether {@link devicesAnnotation} names the volume. */
export function isDeviceVolume({ metadata }: Annotated, volume: string): boolean {
  return metadata?.annotations?.[devicesAnnotation]?.split(',').includes(volume) === true
}

/** A user ID written as text; undefined for a name and for a number that is out of range. */
export function userIdOf(text: string): number | undefined {
  return /^\d+$/.test(text) && Number(text) < 2 ** 31 ? Number(text) : undefined
}

/** The value of {@link privateFilesOwnerAnnotation}, if it is valid. */
export function privateFilesOwner({ metadata }: Annotated): number | undefined {
  return userIdOf(metadata?.annotations?.[privateFilesOwnerAnnotation] ?? '')
}

/** Whether a file with this mode is closed to other users. */
export const isPrivateMode = (mode: number): boolean => (mode & 0o004) === 0

/** From number 1 on, as Linux has them on x86 and ARM (signal(7)). */
const signalNames = `HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP
  TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS`.split(/\s+/)
const firstRealTimeSignal = 34
const lastSignal = 64

/** The number of a signal written as `SIGINT`, `int`, `2` or `SIGRTMIN+3`; undefined if there is no such signal. */
export function signalNumber(text: string): number | undefined {
  const name = text.toUpperCase().replace(/^SIG/, '')
  const [, base, offset = '0'] = /^RT(MIN|MAX)([+-]\d+)?$/.exec(name) ?? []
  const ordinary = /^\d+$/.test(name) ? Number(name) : signalNames.indexOf(name) + 1
  const number = base === undefined ? ordinary : (base === 'MIN' ? firstRealTimeSignal : lastSignal) + Number(offset)
  return number >= 1 && number <= lastSignal ? number : undefined
}
