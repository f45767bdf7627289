// Writes the short spellings of a service out, so that the merge and the readers know only the long ones. Pure.
// Source: Compose Specification, "Services", the short syntax of each key.
import { mistake } from './errors.ts'
import { maxPortsInRange } from './limits.ts'
import { type Located, type Mapping, mapEntries, type Scalar, textOf, type Tree } from './tree.ts'

type Speller = (tree: Tree) => Tree

/** The place of a value, for those that are made from it. */
const placeOf = ({ file, line, scope }: Located): Located => ({ file, line, scope })

function mappingOf(from: Located, values: Readonly<Record<string, string | Tree | undefined>>): Mapping {
  const entries = new Map<string, Tree>()
  for (const [key, value] of Object.entries(values)) {
    if (value !== undefined)
      entries.set(key, typeof value === 'string' ? { ...placeOf(from), kind: 'scalar', text: value } : value)
  }
  return { ...placeOf(from), kind: 'mapping', entries }
}

/** One value stands for a list of one; each text in the list is written out. */
function listOf(writeOut: (item: Scalar) => Tree | readonly Tree[] = (item) => item): Speller {
  return (tree) => {
    if (tree.kind !== 'scalar' && tree.kind !== 'list') return tree
    const items = tree.kind === 'list' ? tree.items : [{ ...tree, tag: undefined }]
    return {
      ...placeOf(tree),
      tag: tree.tag,
      kind: 'list',
      items: items.flatMap((item) => (item.kind === 'scalar' ? writeOut(item) : item)),
    }
  }
}

/** A list of texts stands for a mapping. */
function keyed(entryOf: (item: Scalar) => readonly [string, Tree]): Speller {
  return (tree) => {
    if (tree.kind !== 'list') return tree
    const entries = tree.items.map((item) => {
      if (item.kind !== 'scalar') {
        throw mistake(
          item,
          'an item of this list must be text, such as NAME=value; put it into quotes if it has ": " in it',
        )
      }
      return entryOf(item)
    })
    return { ...placeOf(tree), tag: tree.tag, kind: 'mapping', entries: new Map(entries) }
  }
}

const assignments = keyed((item) => {
  const sign = item.text.indexOf('=')
  if (sign < 0) return [item.text, { ...placeOf(item), kind: 'null' }]
  return [item.text.slice(0, sign), { ...item, text: item.text.slice(sign + 1) }]
})

/** One text stands for a mapping with that key. */
const under =
  (key: string): Speller =>
  (tree) => {
    if (tree.kind !== 'scalar') return tree
    return { ...mappingOf(tree, { [key]: tree.text }), tag: tree.tag }
  }

const within =
  (spellers: Readonly<Record<string, Speller>>): Speller =>
  (tree) => {
    if (tree.kind !== 'mapping') return tree
    return mapEntries(
      tree,
      (value, key) => (Object.hasOwn(spellers, key) ? spellers[key]?.(value) : undefined) ?? value,
    )
  }

/** The numbers of `80` or `8000-8010`; undefined if the text is neither. */
export function portRange(text: string, place: Located): readonly number[] | undefined {
  const [, from, to = from] = /^(\d+)(?:-(\d+))?$/.exec(text) ?? []
  const [first, last] = [Number(from), Number(to)]
  if (!(first <= last && last <= 65_535)) return undefined
  if (last - first >= maxPortsInRange) {
    throw mistake(place, `the range ${text} has more than ${maxPortsInRange} ports; for so many use network_mode: host`)
  }
  return Array.from({ length: last - first + 1 }, (_, index) => first + index)
}

function ports(item: Scalar): readonly Tree[] {
  const [addresses = '', protocol = ''] = item.text.split('/')
  const parts = addresses.split(':')
  const targets = portRange(parts.pop() ?? '', item)
  const published = parts.pop() ?? ''
  const hostIp = parts.join(':').replace(/^\[(.*)\]$/, '$1')
  // One target with a range before it is published at one port of that range.
  const each =
    published === '' || targets?.length === 1 ? targets?.map(() => published) : portRange(published, item)?.map(String)
  if (targets === undefined || each?.length !== targets.length) {
    throw mistake(item, `"${item.text}" is not a port: write [[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL]`)
  }
  return targets.map((target, index) =>
    mappingOf(item, {
      target: String(target),
      published: each[index] || undefined,
      host_ip: hostIp || undefined,
      protocol: protocol.toLowerCase() || undefined,
    }),
  )
}

function volume(item: Scalar): Tree {
  if (/^[a-z]:\\/i.test(item.text))
    throw mistake(item, `"${item.text}" is a path of Windows: write it relative to the project, such as ./data`)
  const parts = item.text.split(':')
  if (parts.length > 3 || parts.includes(''))
    throw mistake(item, `"${item.text}" is not a volume: write [SOURCE:]TARGET[:OPTIONS]`)
  const [source, target, optionText = ''] = parts
  if (target === undefined) return mappingOf(item, { type: 'volume', target: source })
  const options = optionText.split(',')
  const isPath = /^[./~]/.test(item.text)
  return mappingOf(item, {
    type: isPath ? 'bind' : 'volume',
    source,
    target,
    read_only: String(options.findLast((option) => option === 'ro' || option === 'rw') === 'ro'),
    bind: mappingOf(item, { propagation: options.find((option) => /^r?(private|shared|slave)$/.test(option)) }),
    volume: mappingOf(item, { nocopy: String(options.includes('nocopy')) }),
  })
}

function device(item: Scalar): Tree {
  const [source, ...rest] = item.text.split(':')
  const [target, permissions, extra] = /^[rwm]+$/.test(rest[0] ?? '') ? [source, ...rest] : rest
  if (extra !== undefined) throw mistake(item, `"${item.text}" is not a device: write SOURCE[:TARGET][:PERMISSIONS]`)
  return mappingOf(item, { source, target, permissions })
}

/** A mapping of names to one address or several, as a list of `name=address`. */
function extraHosts(tree: Tree): Tree {
  if (tree.kind !== 'mapping') return tree
  const items = [...tree.entries].flatMap(([name, value]) => {
    const addresses = value.kind === 'list' ? value.items : [value]
    return addresses.map((address) =>
      address.kind === 'scalar' ? { ...address, text: `${name}=${address.text}` } : address,
    )
  })
  return { ...placeOf(tree), tag: tree.tag, kind: 'list', items }
}

const grants = listOf(under('source'))
const build = within({
  args: assignments,
  labels: assignments,
  additional_contexts: assignments,
  ssh: assignments,
  extra_hosts: extraHosts,
  secrets: grants,
})

/** A service in its long spellings. What has the wrong type stays, for the readers to name. */
export const writeOutService: Speller = within({
  annotations: assignments,
  build: (tree) => build(under('context')(tree)),
  configs: grants,
  depends_on: keyed((item) => [item.text, mappingOf(item, { condition: 'service_started', required: 'true' })]),
  deploy: within({ labels: assignments }),
  devices: listOf(device),
  dns: listOf(),
  dns_search: listOf(),
  env_file: listOf(under('path')),
  environment: assignments,
  extends: under('service'),
  extra_hosts: extraHosts,
  label_file: listOf(),
  labels: assignments,
  networks: keyed((item) => [item.text, { ...placeOf(item), kind: 'null' }]),
  ports: listOf(ports),
  secrets: grants,
  sysctls: assignments,
  tmpfs: listOf(),
  volumes: listOf(volume),
})

/** What makes an item of a service's list the same as another (Compose Specification, "Merge", "Unique resources"). */
export function identityOf(list: string, item: Tree): string | undefined {
  if (item.kind === 'scalar') return item.text
  const field = (key: string, otherwise = ''): string => textOf(item, key) ?? otherwise
  switch (list) {
    case 'ports':
      return [field('host_ip', '0.0.0.0'), field('published'), field('target'), field('protocol', 'tcp')].join(' ')
    case 'volumes':
      return field('target').replace(/(?<=.)\/$/, '')
    case 'devices':
      return field('target', field('source'))
    case 'secrets':
      return field('target', `/run/secrets/${field('source')}`)
    case 'configs':
      return field('target', `/${field('source')}`)
    case 'env_file':
      return `${item.scope.folder} ${field('path')}`
    default:
      return undefined
  }
}
