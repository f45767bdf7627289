// The operations of a resource as discovery lists it: paths, methods, parameters and what is exchanged. They are in no
// version's words; documents.ts and version-2.ts write them down. Names of operations are Kubernetes' own, for
// generated clients are called after them.
import type { Entry } from '../documents/discovery.ts'
import { meta } from './schemas.ts'

/** A parameter in the path or the query. */
export interface Parameter {
  readonly name: string
  readonly in: 'path' | 'query'
  readonly type: 'string' | 'integer' | 'boolean'
}

/** One method at one path. */
export interface Operation {
  readonly path: string
  readonly method: string
  readonly id: string
  readonly tag: string
  /** As `x-kubernetes-action` has it; undefined for discovery. */
  readonly action?: string
  readonly kind?: { readonly group: string; readonly version: string; readonly kind: string }
  readonly parameters: readonly Parameter[]
  /** The definition of what is sent, and its media types. */
  readonly body?: { readonly definition: string; readonly types: readonly string[]; readonly isRequired: boolean }
  readonly codes: readonly number[]
  /** The definition of the answer; undefined for text. */
  readonly answer?: string
  readonly answerTypes: readonly string[]
}

/** An entry of discovery with what operations need beyond it. */
export interface Described extends Entry {
  /** The definition of what is exchanged; undefined for streams. */
  readonly definition: string | undefined
  /** The kind of the resource itself, also for a subresource. */
  readonly owner: string
  readonly isCustom: boolean
  /** A delete answers with the object, and not with a Status. */
  readonly answersDeleted: boolean
}

const query = (type: Parameter['type'], ...names: readonly string[]): readonly Parameter[] =>
  names.map((name) => ({ name, in: 'query', type }))

const selecting = [
  ...query('string', 'continue', 'fieldSelector', 'labelSelector', 'resourceVersion', 'resourceVersionMatch'),
  ...query('integer', 'limit', 'timeoutSeconds'),
  ...query('boolean', 'sendInitialEvents'),
]
const listing = [...selecting, ...query('boolean', 'allowWatchBookmarks', 'watch')]
const writing = query('string', 'dryRun', 'fieldManager', 'fieldValidation')
const deleting = [
  ...query('string', 'dryRun', 'propagationPolicy'),
  ...query('integer', 'gracePeriodSeconds'),
  ...query('boolean', 'ignoreStoreReadErrorWithClusterBreakingPotential', 'orphanDependents'),
]
const attaching = [...query('string', 'container'), ...query('boolean', 'stderr', 'stdin', 'stdout', 'tty')]
const logging = [
  ...query('string', 'container', 'stream'),
  ...query('integer', 'limitBytes', 'sinceSeconds', 'tailLines'),
  ...query('boolean', 'follow', 'insecureSkipTLSVerifyBackend', 'previous', 'timestamps'),
]
const connecting: { readonly [subresource: string]: readonly Parameter[] } = {
  attach: attaching,
  exec: [...attaching, ...query('string', 'command')],
  portforward: query('integer', 'ports'),
  proxy: query('string', 'path'),
}

const anyType = ['*/*']
const objectTypes = ['application/json', 'application/yaml']
const streamTypes = [...objectTypes, 'application/json;stream=watch']
const strategic = 'application/strategic-merge-patch+json'
const patchTypes = [
  'application/json-patch+json',
  'application/merge-patch+json',
  strategic,
  'application/apply-patch+yaml',
]

const capital = (word: string): string => word.charAt(0).toUpperCase() + word.slice(1)

/** `api/v1` or `apis/apps/v1`: the document that a group and version has. */
export const rootOf = (group: string, version: string): string =>
  group === '' ? `api/${version}` : `apis/${group}/${version}`

/** `RbacAuthorizationV1`, and the tag `rbacAuthorization_v1`. */
function namesOf(group: string, version: string): { readonly api: string; readonly tag: string } {
  const words = (group === '' ? 'core' : group.replace(/\.k8s\.io$/, '')).split(/[.-]/)
  const name = words.map(capital).join('')
  return { api: `${name}${capital(version)}`, tag: `${name.charAt(0).toLowerCase()}${name.slice(1)}_${version}` }
}

/** The operation that lists the resources of a group and version. */
export function discoveryOperation(group: string, version: string): Operation {
  const { api, tag } = namesOf(group, version)
  const answer = `${meta}.APIResourceList`
  return {
    path: `/${rootOf(group, version)}/`,
    method: 'get',
    id: `get${api}APIResources`,
    tag,
    parameters: [],
    codes: [200],
    answer,
    answerTypes: objectTypes,
  }
}

/** What differs between the operations of one resource. `tail` is the path below the group and version. */
type Step = Pick<Operation, 'method' | 'id' | 'action'> & Partial<Operation> & { readonly tail: string }

/** Where a resource lies, and how operations name it. */
interface Place {
  readonly api: string
  readonly noun: string
  readonly collection: string
  readonly item: string
}

function connectSteps({ api, noun, item }: Place, subresource: string): readonly Step[] {
  const isProxy = subresource === 'proxy'
  const methods = isProxy ? ['get', 'put', 'post', 'delete', 'options', 'head', 'patch'] : ['get', 'post']
  const shared = { action: 'connect', parameters: connecting[subresource] ?? [], answerTypes: anyType }
  return methods.flatMap((method) => {
    const step = { ...shared, method, tail: item, id: `connect${api}${capital(method)}${noun}` }
    return isProxy ? [step, { ...step, tail: `${item}/{path}`, id: `${step.id}WithPath` }] : [step]
  })
}

function verbStep(
  verb: string,
  { api, noun, collection, item }: Place,
  described: Described,
  definition: string,
): Step | undefined {
  const sent = { definition, types: anyType, isRequired: true }
  const options = { definition: `${meta}.DeleteOptions`, types: anyType, isRequired: false }
  const patch = {
    definition: `${meta}.Patch`,
    types: patchTypes.filter((type) => type !== strategic || !described.isCustom),
    isRequired: true,
  }
  const status = `${meta}.Status`
  const written = { parameters: writing, body: sent, answer: definition }
  const steps: { readonly [verb: string]: Step } = {
    get: { method: 'get', action: 'get', id: `read${api}${noun}`, tail: item, answer: definition },
    list: {
      method: 'get',
      action: 'list',
      id: `list${api}${noun}`,
      tail: collection,
      parameters: listing,
      answer: `${definition}List`,
      answerTypes: streamTypes,
    },
    create: {
      method: 'post',
      action: 'post',
      id: `create${api}${noun}`,
      tail: collection,
      ...written,
      codes: [200, 201, 202],
    },
    update: { method: 'put', action: 'put', id: `replace${api}${noun}`, tail: item, ...written, codes: [200, 201] },
    patch: {
      method: 'patch',
      action: 'patch',
      id: `patch${api}${noun}`,
      tail: item,
      ...written,
      parameters: [...writing, ...query('boolean', 'force')],
      body: patch,
      codes: [200, 201],
    },
    delete: {
      method: 'delete',
      action: 'delete',
      id: `delete${api}${noun}`,
      tail: item,
      parameters: deleting,
      body: options,
      answer: described.answersDeleted ? definition : status,
      codes: [200, 202],
    },
    deletecollection: {
      method: 'delete',
      action: 'deletecollection',
      id: `delete${api}Collection${noun}`,
      tail: collection,
      parameters: [...selecting, ...deleting],
      body: options,
      answer: status,
    },
  }
  return steps[verb]
}

/** Lists of all namespaces, and the older paths for watching. */
function widerSteps(
  { api, noun, collection, item }: Place,
  { name, owner, namespaced, verbs, isCustom, definition }: Described,
): readonly Step[] {
  const read = { method: 'get', parameters: listing, answerTypes: streamTypes }
  const watched = { ...read, answer: `${meta}.WatchEvent` }
  const isWatched = verbs.includes('watch') && !isCustom
  return [
    namespaced &&
      verbs.includes('list') && {
        ...read,
        action: 'list',
        id: `list${api}${owner}ForAllNamespaces`,
        tail: name,
        answer: `${definition}List`,
      },
    isWatched && { ...watched, action: 'watch', id: `watch${api}${noun}`, tail: `watch/${item}` },
    isWatched && { ...watched, action: 'watchlist', id: `watch${api}${noun}List`, tail: `watch/${collection}` },
    isWatched &&
      namespaced && {
        ...watched,
        action: 'watchlist',
        id: `watch${api}${owner}ListForAllNamespaces`,
        tail: `watch/${name}`,
      },
  ].filter((step) => step !== false)
}

function stepsOf(described: Described, api: string): readonly Step[] {
  const { name, namespaced, owner, verbs, definition } = described
  const [resource = '', subresource = ''] = name.split('/')
  const collection = namespaced ? `namespaces/{namespace}/${resource}` : resource
  const item = [collection, '{name}', subresource].filter((part) => part !== '').join('/')
  const noun = `${namespaced ? 'Namespaced' : ''}${owner}${capital(subresource)}`
  const place = { api, noun, item, collection: subresource === '' ? collection : item }
  if (subresource === 'log') {
    return [
      {
        method: 'get',
        action: 'get',
        id: `read${api}${noun}`,
        tail: item,
        parameters: logging,
        answerTypes: ['text/plain', ...objectTypes],
      },
    ]
  }
  if (definition === undefined) return connectSteps(place, subresource)
  return [
    ...verbs.flatMap((verb) => verbStep(verb, place, described, definition) ?? []),
    ...(subresource === '' ? widerSteps(place, described) : []),
  ]
}

/** All operations of a resource or a subresource. */
export function operationsOf(described: Described): readonly Operation[] {
  const { group, version, kind, exchanged = { group, version } } = described
  const { api, tag } = namesOf(group, version)
  return stepsOf(described, api).map(({ tail, parameters = [], ...step }) => {
    const inPath = [...tail.matchAll(/\{(\w+)\}/g)].map(([, name = '']): Parameter => ({
      name,
      in: 'path',
      type: 'string',
    }))
    const pretty = step.action === 'connect' ? [] : query('string', 'pretty')
    const all = [...inPath, ...pretty, ...parameters].sort((a, b) => Number(a.name > b.name) - Number(a.name < b.name))
    return {
      path: `/${rootOf(group, version)}/${tail}`,
      tag,
      kind: { ...exchanged, kind },
      codes: [200],
      answerTypes: objectTypes,
      ...step,
      parameters: all,
    }
  })
}
