// The command line of one build. The three builders take nearly the same. What people wrote stands behind `=` or `--`,
// so it is never read as an option. Pure.
import type { ImageBuild } from './types.ts'

/** Whose options a builder takes. */
export type BuilderKind = 'docker' | 'podman' | 'buildah'

/** What a build needs besides that which people wrote. */
export interface BuildPlace {
  readonly tag: string
  /** The result must be brought back, or the tag would go on to name the build before. */
  readonly loads: boolean
  readonly architecture: string
  /** Undefined leaves it to the builder. */
  readonly dockerfile: string | undefined
  /** By their ids. */
  readonly secretFiles: ReadonlyMap<string, string>
  /** With those of other services replaced by their images. */
  readonly additionalContexts: { readonly [name: string]: string }
}

const pairs = (flag: string, values: { readonly [name: string]: string } = {}): readonly string[] =>
  Object.entries(values).map(([name, value]) => `${flag}=${name}=${value}`)

const given = (flag: string, value: string | undefined): readonly string[] =>
  value === undefined ? [] : [`${flag}=${value}`]

/** The arguments of the builder's program. */
export function buildArguments(kind: BuilderKind, build: ImageBuild, place: BuildPlace): readonly string[] {
  const isDocker = kind === 'docker'
  return [
    'build',
    // Unless it is told otherwise, buildah keeps the containers of a failed build and no cache. In the OCI format both
    // ignore SHELL.
    ...(isDocker ? [] : ['--layers', '--force-rm', '--format=docker']),
    ...(place.loads ? ['--load'] : []),
    `--tag=${place.tag}`,
    `--platform=linux/${place.architecture}`,
    ...given('--file', place.dockerfile),
    ...given('--target', build.target),
    ...given('--network', build.network === 'default' ? undefined : build.network),
    ...pairs('--build-arg', build.args),
    ...pairs('--label', build.labels),
    ...pairs('--build-context', place.additionalContexts),
    ...[...place.secretFiles].map(([id, file]) => `--secret=id=${id},src=${file}`),
    ...(build.extraHosts ?? []).map((host) => `--add-host=${host}`),
    ...(build.ssh ?? []).map((key) => `--ssh=${key}`),
    ...(build.noCache === true ? ['--no-cache'] : []),
    ...(build.pull === true ? [isDocker ? '--pull' : '--pull-always'] : []),
    '--',
    build.context,
  ]
}
