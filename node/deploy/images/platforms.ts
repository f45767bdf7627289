// For which processors an image is built. Pure.
import { wrongProcessor } from './errors.ts'

const otherNames: { readonly [name: string]: string } = { x86_64: 'amd64', 'x86-64': 'amd64', aarch64: 'arm64' }

/** The processor of `linux/arm64/v8`, or of `arm64`; undefined for another system. */
function architectureIn(platform: string): string | undefined {
  const parts = platform.toLowerCase().split('/')
  const [system, architecture = ''] = parts.length === 1 ? ['linux', ...parts] : parts
  return system === 'linux' ? (otherNames[architecture] ?? architecture) : undefined
}

/** Those of the cluster, as far as the platforms allow them if there are any. Throws wrongProcessor if none is left. */
export function architecturesFor(
  name: string,
  platforms: readonly string[],
  cluster: readonly string[],
): readonly string[] {
  const allowed = platforms.map(architectureIn)
  const chosen = cluster.filter((architecture) => platforms.length === 0 || allowed.includes(architecture))
  if (chosen.length > 0) return chosen
  if (cluster.length === 0) throw wrongProcessor.make({ name, reason: 'no node has reported its architecture yet' })
  const machines = cluster.map((architecture) => `linux/${architecture}`).join(' and ')
  throw wrongProcessor.make({ name, reason: `it is for ${platforms.join(' and ')}, but the nodes are ${machines}` })
}
