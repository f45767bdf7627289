// What this machine's kernel and container runtime can do of the things that not all can: user namespaces, images as
// volumes, strict supplemental groups. A runtime skips what it does not know without a word, so the kubelet asks first:
// the Node says what works, and a Pod that needs more does not start. Each message names the cause, and in its last
// sentence the remedy. Pure.
import type { Pod } from '../objects/generated/core-v1.ts'
import { networkSettingsFeature } from '../objects/docker/network-settings.ts'
import { declaredFeatures as kubeletFeatures } from '../objects/pods/declared-features.ts'
import type { RuntimeHandler, RuntimeHealth } from './runtime/types.ts'
import { specOf } from './view.ts'

/** What the abilities follow from. */
export interface Platform extends Pick<RuntimeHealth, 'handlers' | 'hasGroupsPolicy'> {
  readonly runtime: { readonly name: string; readonly version: string }
  /** As `uname -r` prints it. */
  readonly kernel: string
  readonly rootless: boolean
}

function isAtLeast(version: string, major: number, minor: number): boolean {
  const [, first = 0, second = 0] = /(\d+)\.(\d+)/.exec(version)?.map(Number) ?? []
  return first > major || (first === major && second >= minor)
}

/** Secrets lie on tmpfs, where Linux maps ids since 6.3. Red Hat has brought that to the kernel of its release 9. */
const mapsIds = (kernel: string): boolean => isAtLeast(kernel, 6, 3) || kernel.includes('.el9')

const runtimeName = ({ runtime }: Platform): string => `${runtime.name} ${runtime.version}`

function whyNoUserNamespaces(platform: Platform, handler: string): string | undefined {
  if (platform.rootless) return 'Shoal runs without root, and has no ids to give to Pods. Run it as root.'
  if (!mapsIds(platform.kernel))
    return `Linux ${platform.kernel} cannot map the owners of files in volumes. Install Linux 6.3 or later.`
  if (platform.handlers.some(({ name, features }) => name === handler && features.userNamespaces)) return undefined
  const runner = handler === '' ? runtimeName(platform) : `the handler ${handler} of ${runtimeName(platform)}`
  return `${runner} does not offer them. Install containerd 2.0 or later, with runc 1.2 or later.`
}

/**
 * Runtimes do not tell whether they mount images: these are the first versions with which that works, `subPath`
 * included.
 */
function mountsImages({ runtime: { name, version } }: Platform): boolean {
  return (name === 'containerd' && isAtLeast(version, 2, 1)) || (name === 'cri-o' && isAtLeast(version, 1, 33))
}

const wantsUserNamespace = (pod: Pod): boolean => specOf(pod).hostUsers === false
const wantsImageVolume = (pod: Pod): boolean => (specOf(pod).volumes ?? []).some(({ image }) => image !== undefined)
const wantsStrictGroups = (pod: Pod): boolean => specOf(pod).securityContext?.supplementalGroupsPolicy === 'Strict'

/** Whether the Pod needs anything that a machine may lack. */
export const needsAbilities = (pod: Pod): boolean =>
  wantsUserNamespace(pod) || wantsImageVolume(pod) || wantsStrictGroups(pod)

/** Something that a Pod needs and the machine lacks. */
export interface Lack {
  readonly message: string
  /**
   * Where Kubernetes refuses such a Pod for good, its reason. Otherwise the Pod waits, and starts once the machine can.
   */
  readonly refusal?: string
}

/** What the machine lacks for the Pod, which runs by that handler of the runtime; undefined for nothing. */
export function lackOf(pod: Pod, handler: string, platform: Platform): Lack | undefined {
  if (wantsStrictGroups(pod) && !platform.hasGroupsPolicy) {
    const why = `${runtimeName(platform)} would add the groups of the image. Install containerd 2.0 or later.`
    return {
      refusal: 'SupplementalGroupsPolicyNotSupported',
      message: `SupplementalGroupsPolicy=Strict is not supported in this node: ${why}`,
    }
  }
  const why = wantsUserNamespace(pod) ? whyNoUserNamespaces(platform, handler) : undefined
  if (why !== undefined) return { message: `User namespaces (hostUsers: false) are not supported in this node: ${why}` }
  if (!wantsImageVolume(pod) || mountsImages(platform)) return undefined
  return {
    message: `Images as volumes are not supported in this node: ${runtimeName(platform)} cannot mount them. Install containerd 2.1 or later.`,
  }
}

/** The runtime's handlers as the Node tells of them: with what the rest of the machine allows. */
export function usableHandlers(platform: Platform): readonly RuntimeHandler[] {
  return platform.handlers.map(({ name, features }) => {
    const userNamespaces = whyNoUserNamespaces(platform, name) === undefined
    return { name, features: { ...features, userNamespaces } }
  })
}

/** The Node's `declaredFeatures`, sorted. The first two are Shoal's additions: Kubernetes has no field for them. */
export const declaredFeatures = (platform: Platform): readonly string[] =>
  [
    ...(mountsImages(platform) ? ['ImageVolume'] : []),
    networkSettingsFeature,
    ...Object.values(kubeletFeatures),
  ].toSorted()
