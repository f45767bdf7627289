// The releases of Kubernetes that a cluster can speak. It speaks the newest one that all its peers know, so the agreed
// feature level decides. docs/internals/versions.md says what is held back while that is not the newest of this build.
import { kubernetes136Level } from '../../protocol/base/levels.ts'

/** Oldest first. `level` is the feature level from which on it is spoken. */
const releases = [
  { release: '1.32', version: 'v1.32.3', level: 0 },
  { release: '1.36', version: 'v1.36.3', level: kubernetes136Level },
] as const

/** A minor version of Kubernetes. */
export type Release = (typeof releases)[number]['release']

const [oldest] = releases

/** The release that a cluster speaks at that agreed feature level. */
export const releaseAt = (featureLevel: number): Release =>
  (releases.findLast(({ level }) => level <= featureLevel) ?? oldest).release

/** The newest release that this build knows. */
export const newestRelease: Release = releaseAt(Infinity)

/** The release of that name, if this build knows it. */
export const releaseNamed = (name: string): Release | undefined =>
  releases.find(({ release }) => release === name)?.release

/** The release with its patch number: `v1.36.3`. */
export const versionOf = (wanted: Release): string =>
  (releases.find(({ release }) => release === wanted) ?? oldest).version

/** As API server and kubelets name it; the part behind `+` names us. */
export const gitVersionOf = (release: Release): string => `${versionOf(release)}+shoal`

const rankOf = (wanted: Release): number => releases.findIndex(({ release }) => release === wanted)

/** Whether the cluster speaks `wanted` or a later release. Who names no release of the cluster means the newest. */
export function speaks(cluster: { readonly release?: Release | undefined }, wanted: Release): boolean {
  return rankOf(cluster.release ?? newestRelease) >= rankOf(wanted)
}
