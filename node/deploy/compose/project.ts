// Finds and reads a project: its compose files, or a Dockerfile alone, or nothing but the name of an image. The last
// two become a compose project of one service, so that everything after this file knows one kind.
// Source: Compose Specification, "The Compose file" and "Profiles"; Docker Compose, "Pre-defined environment
// variables".
import { basename, dirname, resolve } from 'node:path'
import { findFile } from './disk.ts'
import { mistake, noProject } from './errors.ts'
import { Field } from './field.ts'
import { Findings } from './findings.ts'
import { Loader } from './loader.ts'
import { readMiddlewares } from './middlewares.ts'
import { readResources } from './resources.ts'
import type { Reading } from './service/reading.ts'
import { readServices } from './service/service.ts'
import type { Located, Scope, Tree } from './tree.ts'
import type { Project, ReadOptions } from './types.ts'
import { reportUnread } from './unread.ts'

/** The names of a folder's compose file, in the order in which they are tried. */
export const composeNames = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml']
const overrideNames = [
  'compose.override.yml',
  'compose.override.yaml',
  'docker-compose.override.yml',
  'docker-compose.override.yaml',
]
const dockerfileNames = ['Dockerfile', 'Containerfile']

function listed(text: string | undefined, separator: string): readonly string[] {
  return (text ?? '')
    .split(separator)
    .map((item) => item.trim())
    .filter((item) => item !== '')
}

/** A name as Docker Compose makes it from that of a folder. */
export function projectName(text: string): string {
  const name = text
    .toLowerCase()
    .replaceAll(/[^a-z0-9_-]/g, '')
    .replace(/^[_-]+/, '')
  if (name === '') {
    throw mistake(
      { file: text, line: 0 },
      'gives the project no name, which needs a letter from a to z or a digit: name it with --project-name',
    )
  }
  return name
}

/** One key of a service. Looking through a field of its own leaves the other keys of an inactive service unjudged. */
const glance = (service: Field, key: string): Field => new Field(service.tree, service.place, service.key).get(key)

function networksOf(service: Field): readonly string[] {
  const names = glance(service, 'networks')
    .entries()
    .map(([name]) => name)
  return names.length > 0 ? names : ['default']
}

/** The project in a merged tree. */
function projectOf(
  tree: Tree,
  about: Pick<Project, 'name' | 'isNamed' | 'source' | 'files'>,
  profiles: readonly string[],
  surroundings: Omit<Reading, 'root'>,
): Project {
  const root = new Field(tree, tree)
  const reading = { ...surroundings, root }
  const all = root.get('services').entries()
  if (all.length === 0)
    throw mistake({ file: tree.file, line: 0 }, 'has no services: they stand under the key "services"')
  const isActive = (service: Field): boolean => {
    const own = glance(service, 'profiles').texts()
    return own.length === 0 || profiles.includes('*') || own.some((profile) => profiles.includes(profile))
  }
  const active = new Map(all.filter(([, service]) => isActive(service)))
  if (active.size === 0) throw root.get('services').mistake('none is in an active profile; choose one with --profile')
  const services = readServices(active, about.name, reading)
  const resources = { ...readResources(services, reading), ...readMiddlewares(reading) }
  reportUnread(root, reading.findings)
  const { warnings, refusals } = reading.findings
  const inactiveServices = all
    .filter(([name]) => !active.has(name))
    .map(([name, service]) => ({ name, networks: networksOf(service) }))
  return { ...about, folder: reading.folder, services, inactiveServices, ...resources, warnings, refusals }
}

type Plain = string | { readonly [key: string]: Plain }

function treeOf(value: Plain, place: Located): Tree {
  if (typeof value === 'string') return { ...place, kind: 'scalar', text: value, hasVariables: true }
  return {
    ...place,
    kind: 'mapping',
    entries: new Map(Object.entries(value).map(([key, each]) => [key, treeOf(each, place)])),
  }
}

/** A project of one service that has the project's name. `file` stands for it in messages. */
function singleService(
  service: Plain,
  name: string,
  source: Project['source'],
  file: string,
  surroundings: Omit<Reading, 'root'>,
): Project {
  const place = { file, line: 0, scope: { folder: surroundings.folder, variables: new Map() } }
  const files = source === 'image' ? [] : [file]
  return projectOf(treeOf({ services: { [name]: service } }, place), { name, source, files }, [], surroundings)
}

/**
 * The project that runs one image. Without a name it has that of the image, such as `shop` for `ghcr.io/acme/shop:2`.
 */
export function imageProject(image: string, name?: string): Project {
  const findings = new Findings()
  const ownName = basename(image.replace(/@.*/s, '')).replace(/:.*/s, '')
  return singleService({ image }, projectName(name ?? ownName), 'image', image, {
    folder: '/',
    loader: new Loader('/', findings),
    findings,
  })
}

/** The compose files that are meant; none if the folder has none. */
function composePaths({ folder, files = [] }: ReadOptions, variables: ReadonlyMap<string, string>): readonly string[] {
  const named =
    files.length > 0 ? files : listed(variables.get('COMPOSE_FILE'), variables.get('COMPOSE_PATH_SEPARATOR') ?? ':')
  if (named.length > 0) return named.map((file) => resolve(folder, file))
  const main = findFile(folder, composeNames)
  return main === undefined ? [] : [main, findFile(folder, overrideNames) ?? []].flat()
}

/** The compose files of a project, and what is needed to load them. */
interface ComposeFiles extends Scope {
  readonly name: string
  readonly isNamed: boolean
  readonly paths: readonly string[]
}

const envFilesOf = ({ folder, envFiles = [] }: ReadOptions): readonly string[] =>
  envFiles.map((file) => resolve(folder, file))

function findComposeFiles(options: ReadOptions, loader: Loader): ComposeFiles | undefined {
  const shell = new Map(
    Object.entries(options.environment).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])),
  )
  const envFiles = envFilesOf(options)
  const isNamed = (options.files ?? []).length > 0
  const here = isNamed ? shell : loader.variables(shell, options.folder, envFiles)
  const paths = composePaths(options, here)
  const [first] = paths
  if (first === undefined) return undefined

  const folder = dirname(first)
  const variables = loader.variables(here, folder, envFiles)
  const given = options.name || variables.get('COMPOSE_PROJECT_NAME') || loader.name(paths, { folder, variables })
  return { name: projectName(given || basename(folder)), isNamed: Boolean(given), paths, folder, variables }
}

/** The names of a folder's project and of the services in its own compose files, without loading the services. */
export function outlineProject(
  options: ReadOptions,
): { readonly name: string; readonly services: readonly string[] } | undefined {
  const loader = new Loader(options.folder, new Findings())
  const found = findComposeFiles(options, loader)
  if (found !== undefined) return { name: found.name, services: loader.serviceNames(found.paths, found) }
  if (findFile(options.folder, dockerfileNames) === undefined) return undefined
  return { name: projectName(options.name ?? basename(options.folder)), services: [] }
}

/** Reads the project of a folder. Throws noProject and invalidProject. */
export function readProject(options: ReadOptions): Project {
  const findings = new Findings()
  const loader = new Loader(options.folder, findings)
  const found = findComposeFiles(options, loader)
  if (found === undefined)
    return dockerfileProject(options, envFilesOf(options), { folder: options.folder, loader, findings })
  const { name, isNamed, paths, folder, variables } = found
  const tree = loader.load(paths, { folder, variables: new Map([...variables, ['COMPOSE_PROJECT_NAME', name]]) })
  const chosen = options.profiles ?? []
  const profiles = chosen.length > 0 ? chosen : listed(variables.get('COMPOSE_PROFILES'), ',')
  const files = paths.map((path) => loader.shown(path))
  return projectOf(tree, { name, isNamed, source: 'compose', files }, profiles, { folder, loader, findings })
}

/** The project that builds the folder's Dockerfile. The variables of env files that were named go to its container. */
function dockerfileProject(
  { folder, name }: ReadOptions,
  envFiles: readonly string[],
  surroundings: Omit<Reading, 'root'>,
): Project {
  const dockerfile = findFile(folder, dockerfileNames)
  if (dockerfile === undefined) throw noProject.make({ folder })
  const variables = envFiles.length === 0 ? [] : surroundings.loader.variables(new Map(), folder, envFiles)
  const service = { build: { context: folder, dockerfile }, environment: Object.fromEntries(variables) }
  return singleService(service, projectName(name ?? basename(folder)), 'dockerfile', basename(dockerfile), surroundings)
}
