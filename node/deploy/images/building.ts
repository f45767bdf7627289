// One build for one processor: puts inline Dockerfiles and secrets into files, runs the builder, and says why it
// failed.
import { existsSync, statSync } from 'node:fs'
import { copyFile, writeFile } from 'node:fs/promises'
import { isAbsolute, join, relative, resolve } from 'node:path'
import { messageOf } from '../../base/errors.ts'
import { buildArguments, type BuildPlace } from './build-arguments.ts'
import type { Builder } from './builder.ts'
import { buildFailed, wrongProcessor } from './errors.ts'
import type { ImageBuild, SenderDeps } from './types.ts'
import { isSnap } from './work-folder.ts'

/** What is built, and where its files may lie meanwhile: in a folder that only this user can read. */
export interface BuildOrder extends Pick<BuildPlace, 'tag' | 'architecture' | 'additionalContexts'> {
  readonly name: string
  readonly build: ImageBuild
  readonly folder: string
}

/** What builders say when they lack something, and what helps. */
const hints: readonly (readonly [RegExp, string])[] = [
  [
    /unknown flag: --(secret|build-context|ssh)|requires BuildKit|buildx component is missing/,
    'This needs a newer builder: Docker with its plug-in buildx, podman 4.2 or buildah 1.27.',
  ],
  [
    /short-name .* did not resolve/,
    'Write the registry before the name of the base image, as in FROM docker.io/library/NAME.',
  ],
]

const lacksFile = /permission denied|no such file|not found/i
const snapHint =
  'The builder is a snap, so it reads only files in your home directory, and not its hidden folders such as ~/.ssh.'

const lacksProcessor =
  /exec format error|no match for platform|no image found in (manifest list|image index)|does not (match|provide) the specified platform/i

/** Afterwards the builder has the image under the order's tag. Throws buildFailed, wrongProcessor. */
export async function runBuild(builder: Builder, order: BuildOrder, deps: SenderDeps): Promise<void> {
  const { name, build, architecture } = order
  const failed = (reason: string): Error => buildFailed.make({ name, builder: builder.program, reason })
  const isConfined = isSnap(builder.program, deps.environment)
  if (isConfined && exposesSecrets(order))
    throw failed(`its context would include the secrets in ${order.folder}. Move the project to a folder of its own`)
  const files = { dockerfile: await dockerfileOf(order, failed), secretFiles: await secretFiles(order, failed) }
  const place = { ...order, ...files, loads: builder.buildsApart }
  const cwd = isAbsolute(build.context) ? build.context : undefined
  const { isGood, lastLines } = await builder.run(buildArguments(builder.kind, build, place), deps, cwd)
  if (isGood) return
  const isForeign = architecture !== (process.arch === 'x64' ? 'amd64' : process.arch)
  if (isForeign && lacksProcessor.test(lastLines)) {
    throw wrongProcessor.make({
      name,
      reason: `${builder.program} cannot build for linux/${architecture} here:\n${lastLines}`,
    })
  }
  const hint = hints.filter(([said]) => said.test(lastLines)).map(([, text]) => text)
  if (isConfined && lacksFile.test(lastLines)) hint.push(snapHint)
  throw failed(['its output was:', lastLines, ...hint].join('\n'))
}

/** Whether `COPY .` could put the temporary copies of secrets into the image. */
function exposesSecrets({ build: { context, secrets = [] }, folder }: BuildOrder): boolean {
  return secrets.length > 0 && isAbsolute(context) && !relative(context, folder).startsWith('..')
}

/** As the builder finds it when it runs in the context. */
async function dockerfileOf(
  { build, folder }: BuildOrder,
  failed: (reason: string) => Error,
): Promise<string | undefined> {
  const isLocal = isAbsolute(build.context)
  const isThere = !isLocal || statSync(build.context, { throwIfNoEntry: false })?.isDirectory() === true
  if (!isThere) throw failed(`its context ${build.context} does not exist, or is not a folder`)
  if (build.dockerfileInline !== undefined) {
    const file = join(folder, 'Dockerfile')
    await writeFile(file, build.dockerfileInline)
    return file
  }
  if (!isLocal) return build.dockerfile
  // Named in any case: builders differ in which of several they prefer.
  const names = build.dockerfile === undefined ? ['Dockerfile', 'dockerfile', 'Containerfile'] : [build.dockerfile]
  const files = names.map((file) => resolve(build.context, file))
  const found = files.find((file) => existsSync(file))
  if (found === undefined) throw failed(`there is no ${files[0]}`)
  // Podman and buildah take a comma in the folders above the project for the end of the path.
  const inContext = relative(build.context, found)
  return inContext.startsWith('..') ? found : `./${inContext}`
}

/** Also those that are files get a copy: a comma in a path would end it for the builder. */
async function secretFiles(
  { build, folder }: BuildOrder,
  failed: (reason: string) => Error,
): Promise<ReadonlyMap<string, string>> {
  const files = new Map<string, string>()
  for (const secret of build.secrets ?? []) {
    if (/[,"=\n]/.test(secret.id))
      throw failed(`the ID of the secret ${JSON.stringify(secret.id)} contains an invalid character`)
    const file = join(folder, `secret-${files.size}`)
    const written = 'file' in secret ? copyFile(secret.file, file) : writeFile(file, secret.value, { mode: 0o600 })
    await written.catch((error: unknown) => {
      throw failed(`the secret ${secret.id} cannot be read: ${messageOf(error)}`)
    })
    files.set(secret.id, file)
  }
  return files
}
