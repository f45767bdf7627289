// Projects that tests write into folders of their own, and the objects that come of them.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { required } from '../../../protocol/base/assert.ts'
import { findingText } from '../../../node/deploy/compose/errors.ts'
import { readProject } from '../../../node/deploy/compose/project.ts'
import type { Project, ReadOptions } from '../../../node/deploy/compose/types.ts'
import { convert } from '../../../node/deploy/convert/convert.ts'
import { podSpecOf } from '../../../node/deploy/convert/live.ts'
import type { Conversion, ConvertOptions, ProjectObject } from '../../../node/deploy/convert/types.ts'
import type { Container, PodSpec } from '../../../node/objects/generated/core-v1.ts'

/** Contents by path. A path that ends with a slash is an empty folder. A text alone is compose.yaml. */
export type Files = string | Readonly<Record<string, string | Uint8Array>>

let root: string | undefined

/** Writes files into a folder, over those that are there. */
export function writeFiles(folder: string, files: Files): void {
  for (const [path, content] of Object.entries(typeof files === 'string' ? { 'compose.yaml': files } : files)) {
    mkdirSync(path.endsWith('/') ? join(folder, path) : dirname(join(folder, path)), { recursive: true })
    if (!path.endsWith('/')) writeFileSync(join(folder, path), content, { mode: path.endsWith('.sh') ? 0o755 : 0o644 })
  }
}

/** A new folder `shop` with the files. It goes when the process ends. */
export function projectFolder(files: Files): string {
  if (root === undefined) {
    const made = mkdtempSync(join(tmpdir(), 'shoal-projects-'))
    process.once('exit', () => rmSync(made, { recursive: true, force: true }))
    root = made
  }
  const folder = join(mkdtempSync(join(root, 'p')), 'shop')
  mkdirSync(folder)
  writeFiles(folder, files)
  return folder
}

/** The project of the files, with an empty shell unless `options` has one. */
export const projectOf = (files: Files, options: Partial<ReadOptions> = {}): Project =>
  readProject({ folder: projectFolder(files), environment: {}, ...options })

/** A conversion, with ways to find things in it. */
export class Converted {
  readonly conversion: Conversion

  constructor(project: Project, options: ConvertOptions = {}) {
    this.conversion = convert(project, options)
  }

  get warnings(): readonly string[] {
    return this.conversion.warnings.map(findingText)
  }

  all<Kind extends ProjectObject['kind']>(kind: Kind): readonly Extract<ProjectObject, { kind: Kind }>[] {
    return this.conversion.objects.filter(
      (object): object is Extract<ProjectObject, { kind: Kind }> => object.kind === kind,
    )
  }

  names(kind: ProjectObject['kind']): readonly string[] {
    return this.all(kind).map(({ metadata }) => metadata.name)
  }

  one<Kind extends ProjectObject['kind']>(
    kind: Kind,
    name: string | undefined,
  ): Extract<ProjectObject, { kind: Kind }> {
    return required(
      this.all(kind).find(({ metadata }) => metadata.name === name),
      `the ${kind} ${name} among ${this.names(kind).join(', ')}`,
    )
  }

  pod(service: string): PodSpec {
    const workload = this.conversion.workloads.find((each) => each.service === service)
    return required(workload && podSpecOf(workload.object), `a Pod of ${service}`)
  }

  container(service: string): Container {
    return required(this.pod(service).containers[0], `a container of ${service}`)
  }
}

/** The conversion of the files. */
export const converted = (files: Files, options: ConvertOptions = {}): Converted =>
  new Converted(projectOf(files), options)
