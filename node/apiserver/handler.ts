// The one handler of all requests: decides who may, finds what serves the request, and answers. HTTP and the in-process
// transport both call it, so that a controller and kubectl are treated alike.
import type { TokenReader } from '../identity/authentication.ts'
import type { Tokens } from '../identity/tokens.ts'
import { mastersGroup, nodeOf } from '../identity/users.ts'
import { imagesResource } from '../objects/images/reference.ts'
import type { JsonObject } from '../objects/json.ts'
import { hasResource } from '../objects/releases/changes.ts'
import type { ResourceDefinition } from '../resources/types.ts'
import { attributesOf, decide, refusal } from './access/authorizing.ts'
import type { Aggregation } from './aggregation.ts'
import { annotateDecision } from './audit/annotations.ts'
import type { Answer, Call } from './call.ts'
import type { ApiFeatures } from './features.ts'
import { withConversions } from './verbs/conversions.ts'
import { createObject } from './verbs/creating.ts'
import { deleteCollection, deleteObject } from './verbs/deleting.ts'
import { discover, groupsOf } from './documents/discovery.ts'
import { stateFor } from './access/guest-state.ts'
import { isPartlySeen } from './access/guest-view.ts'
import { createForHelm, isHelmOnDefinitions, seenByHelm } from './helm-definitions.ts'
import type { KubeletConnections } from './kubelets/kubelet-connection.ts'
import type { NodeView } from './access/node-authorizing.ts'
import { PodsByNode } from './access/pods-by-node.ts'
import { outlinedFor } from './outlines/outlined-state.ts'
import { patchObject } from './verbs/patching.ts'
import { getObject, listObjects } from './verbs/reading.ts'
import { requestInfo, type RequestInfo, type ResourceRequest } from './request-info.ts'
import { allObjects, findObject } from './rest.ts'
import type { Rest } from './rest.ts'
import { createReview, reviewOf } from './verbs/reviews.ts'
import type { ServerPaths } from './documents/server-paths.ts'
import { methodNotAllowed, noSuchResource } from './status.ts'
import { subresourceOf } from './subresources/registry.ts'
import { handleScale } from './subresources/scale.ts'
import { unstoredOf } from './unstored/registry.ts'
import type { UnstoredDeps } from './unstored/types.ts'
import { updateObject } from './verbs/updating.ts'
import { answerUsage } from './usage/answers.ts'
import { measuredKinds } from './usage/kinds.ts'
import type { KubeletUsage } from './usage/kubelet-usage.ts'
import { watchObjects } from './verbs/watching.ts'

/** Answers requests for the resource `images`, see node/images/model/upload.ts. They have been allowed, and have a namespace. */
export type ImageUploads = (call: Call, info: ResourceRequest) => Promise<Answer>

export interface HandlerDeps {
  readonly rest: Rest
  readonly features: ApiFeatures
  readonly tokens: Tokens
  /** Knows all tokens that the API takes, for TokenReviews. */
  readonly bearers: TokenReader
  readonly kubelets: KubeletConnections
  readonly paths: ServerPaths
  readonly serverAddress: string
  readonly usage: KubeletUsage
  readonly isWorking: UnstoredDeps['isWorking']
  readonly aggregation: Aggregation
  readonly images?: ImageUploads | undefined
}

/** How discovery is wanted: `v2` and `v2beta1` are the aggregated forms. */
export interface CallForms {
  readonly aggregated?: string | undefined
  /** The Accept header, for the documents that come in a form of their own. */
  readonly accept?: string
}

const allowedToMasters = { allowed: true, reason: '' }

export class Handler {
  readonly #deps: HandlerDeps
  readonly #nodeView: NodeView

  constructor(deps: HandlerDeps) {
    this.#deps = deps
    const { rest } = deps
    const pods = new PodsByNode(rest)
    this.#nodeView = {
      podsOn: (node) => pods.on(node),
      find: (group, resource, namespace, name) => findObject(rest, group, resource, namespace, name),
      volumes: () => allObjects(rest, '', 'persistentvolumes'),
      needsSecret: deps.features.nodeNeedsSecret,
      isGuest: rest.isGuest,
      isFollower: rest.isFollower,
    }
  }

  /** The Pods that are bound to a node, as this peer has them now. */
  podsOn(node: string): Iterable<JsonObject> {
    return this.#nodeView.podsOn(node)
  }

  /** What a request asks for, the paths of features included. */
  requestInfo(method: string, path: string, query: URLSearchParams): RequestInfo {
    const ofFeature = this.#deps.features.paths.get(path)
    if (ofFeature === undefined) return requestInfo(method, path, query, this.#deps.features.commandRoutes)
    const namespace = query.get('namespace') ?? ''
    return { kind: 'resource', ...ofFeature.authorizedAs, namespace, name: '', rest: '', featurePath: path }
  }

  /** Throws the refusal unless the user may. */
  authorize(call: Pick<Call, 'user' | 'query'>, info: RequestInfo): void {
    if (call.user.groups.includes(mastersGroup)) return annotateDecision(allowedToMasters)
    const fieldSelector = call.query.get('fieldSelector') ?? ''
    const asked = attributesOf(info, fieldSelector)
    const decision = decide(call.user, asked, this.#deps.rest.rbac, this.#nodeView, fieldSelector)
    annotateDecision(decision)
    if (!decision.allowed) throw refusal(call.user, asked, decision.reason)
  }

  /**
   * The same for a client, who may have got the right, or his node the Pod, through another peer a moment ago: what an old copy refuses is
   * looked at again on a fresh one.
   */
  async authorizeClient(call: Pick<Call, 'user' | 'query'>, info: RequestInfo): Promise<void> {
    try {
      this.authorize(call, info)
    } catch {
      await this.#deps.rest.storage.fresh()
      this.authorize(call, info)
    }
  }

  /** Whether there is something at such a place: a kind that this server has, and a part that its objects have. */
  serves({ group, version, resource, subresource }: ResourceRequest): boolean {
    if (reviewOf(group, version, resource) !== undefined || measuredKinds.some((one) => one.group === group && one.version === version && one.resource === resource)) return subresource === ''
    const definition = this.#deps.rest.kinds.byResource(group, version, resource) ?? unstoredOf(group, version, resource)?.definition
    if (definition === undefined || !hasResource(this.#deps.rest.release(), group, version, `${resource}/${subresource}`)) return false
    return subresource === '' || definition.subresources.includes(subresource) || (subresource === 'scale' && definition.scale !== undefined) || subresourceOf(group, resource, subresource) !== undefined
  }

  /** Whether the answer is of a kind that Kubernetes does not have: a custom resource, or one of Shoal's own. */
  isCustom({ group, version, resource, subresource }: ResourceRequest): boolean {
    const kind = this.#deps.rest.kinds.byResource(group, version, resource)
    if (kind === undefined || subresource === 'scale') return false
    return kind.form !== undefined || !kind.definition.startsWith('io.k8s.')
  }

  /** Answers a request that has been allowed. */
  async handle(call: Call, info: RequestInfo, forms: CallForms = {}): Promise<Answer> {
    const { rest, paths, aggregation } = this.#deps
    await rest.kinds.load(info)
    if (info.kind === 'path') {
      const isDiscovery = /^\/apis?(\/|$)/.test(info.path)
      if (isDiscovery && call.method !== 'GET' && !(call.method === 'POST' && info.path.startsWith('/apis'))) throw methodNotAllowed()
      if (!isDiscovery) return paths.handle(call, info.path, forms.accept ?? '')
      const [group = '', version = ''] = info.path.split('/').slice(2)
      return await this.#elsewhere(call, group, version, forms) ??
        discover({ kinds: rest.kinds, release: rest.release(), remotes: version === '' ? await aggregation.versions() : [] }, info.path, forms.aggregated, this.#deps.serverAddress) ?? paths.handle(call, info.path, forms.accept ?? '')
    }
    const ofFeature = this.#deps.features.paths.get(info.featurePath ?? '')
    if (ofFeature !== undefined) return ofFeature.answer(this.#deps, call)
    return withConversions(rest, () => this.#resource(call, info, forms))
  }

  /** The answer of another server, when the group and version are its own. */
  #elsewhere(call: Call, group: string, version: string, forms: CallForms): Promise<Answer> | undefined {
    const service = this.#deps.aggregation.serviceOf(group, version, call.user)
    return service === undefined ? undefined : this.#deps.aggregation.forward(service, call, forms.accept ?? '')
  }

  async #resource(call: Call, info: ResourceRequest, forms: CallForms): Promise<Answer> {
    const { rest, tokens, kubelets } = this.#deps
    const review = reviewOf(info.group, info.version, info.resource)
    if (review !== undefined && info.name === '') {
      if (call.method !== 'POST') throw methodNotAllowed()
      checkScope(review, info)
      if (review.namespaced && info.namespace === '') throw noSuchResource()
      return createReview({ rest, tokens: this.#deps.bearers, nodeView: this.#nodeView }, call, review, info.namespace)
    }
    const measured = measuredKinds.find((one) => one.group === info.group && one.version === info.version && one.resource === info.resource)
    if (measured !== undefined) {
      const answer = this.#elsewhere(call, info.group, info.version, forms)
      if (answer !== undefined) return answer
      checkScope(measured, info)
      return answerUsage({ rest, usage: this.#deps.usage }, call, measured, info)
    }
    const made = info.subresource === '' ? unstoredOf(info.group, info.version, info.resource) : undefined
    if (made !== undefined) {
      checkScope(made.definition, info)
      if (!made.definition.verbs.includes(info.verb)) throw methodNotAllowed()
      return made.answer(this.#deps, call, info)
    }
    if (this.#deps.images !== undefined && isForImages(info)) return this.#deps.images(call, info)
    const definition = rest.kinds.byResource(info.group, info.version, info.resource)
    if (definition === undefined) return await this.#elsewhere(call, info.group, info.version, forms) ?? this.#unknown(info)
    checkScope(definition, info)
    const namespace = definition.namespaced ? info.namespace : ''
    if (info.verb === 'create' && info.name === '' && isHelmOnDefinitions(call, definition)) {
      return createForHelm(rest, call, definition, (name) => this.authorize(call, { ...info, verb: 'update', name }))
    }
    const seen = outlinedFor(call, nodeOf(call.user), definition, this.#seenBy(call, definition))
    if (info.verb === 'watch' && info.subresource === '') {
      // A watch asks for a quorum only after its headers are sent, which would be too late for a warning.
      if (call.isInProcess !== true && !call.query.get('resourceVersion')) await seen.storage.fresh()
      return watchObjects(seen, call, definition, namespace, info.name)
    }
    if (info.subresource === '') return info.name === '' ? this.#collection(seen, call, definition, namespace) : this.#item(seen, call, definition, namespace, info)
    if (!this.serves(info)) throw noSuchResource()
    const special = subresourceOf(info.group, info.resource, info.subresource)
    if (special !== undefined) {
      if (![...special.verbs, ...special.unnamedVerbs ?? []].includes(info.verb)) throw methodNotAllowed()
      return special.handle({ rest, tokens, kubelets, beforeEviction: this.#deps.features.beforeEviction }, call, { definition, namespace, name: info.name, rest: info.rest })
    }
    if (info.subresource === 'scale' && definition.scale !== undefined) return handleScale(rest, call, definition, namespace, info.name)
    return this.#view(seen, call, definition, namespace, info.name, info.subresource)
  }

  /** What the verbs work with. Of some kinds a guest sees only a part, also when it writes: a patch may test and copy what is there. */
  #seenBy(call: Call, definition: ResourceDefinition): Rest {
    const { rest } = this.#deps
    const node = nodeOf(call.user)
    if (node === undefined && isHelmOnDefinitions(call, definition)) return seenByHelm(rest, call, definition)
    if (node === undefined || !isPartlySeen(rest.storage.prefix(definition, '')) || !rest.isGuest(node)) return rest
    return { ...rest, storage: rest.storage.showing(stateFor(node, rest.storage.store)) }
  }

  #unknown(info: ResourceRequest): Answer {
    const { kinds } = this.#deps.rest
    const isCustom = kinds.all.some((kind) => kind.group === info.group && kind.form !== undefined)
    if (groupsOf({ kinds, remotes: [] }).has(info.group) && !isCustom) throw noSuchResource()
    return { kind: 'text', code: 404, contentType: 'text/plain; charset=utf-8', text: '404 page not found\n' }
  }

  #collection(rest: Rest, call: Call, definition: ResourceDefinition, namespace: string): Promise<Answer> {
    const everywhere = definition.namespaced && namespace === ''
    const allows = (verb: string): boolean => definition.verbs.includes(verb)
    if (call.method === 'GET' && allows('list')) return listObjects(rest.storage, call, definition, namespace)
    if (call.method === 'POST' && allows('create') && !everywhere) return createObject(this.#deps.rest, call, definition, namespace)
    if (call.method === 'DELETE' && allows('deletecollection') && !everywhere) return deleteCollection(rest, call, definition, namespace)
    throw methodNotAllowed()
  }

  #item(rest: Rest, call: Call, definition: ResourceDefinition, namespace: string, info: ResourceRequest): Promise<Answer> {
    const { name } = info
    const mayCreate = (): void => this.authorize(call, { ...info, verb: 'create' })
    const allows = (verb: string): boolean => definition.verbs.includes(verb)
    if (call.method === 'GET' && allows('get')) return getObject(rest.storage, call, definition, namespace, name)
    if (call.method === 'PUT' && allows('update')) return updateObject(rest, call, definition, namespace, name, '', mayCreate)
    if (call.method === 'PATCH' && allows('patch')) return patchObject(rest, call, definition, namespace, name, '', mayCreate)
    if (call.method === 'DELETE' && allows('delete')) return deleteObject(rest, call, definition, namespace, name)
    throw methodNotAllowed()
  }

  #view(rest: Rest, call: Call, definition: ResourceDefinition, namespace: string, name: string, subresource: string): Promise<Answer> {
    if (subresource === 'finalize' && call.method !== 'PUT') throw methodNotAllowed()
    if (call.method === 'GET') return getObject(rest.storage, call, definition, namespace, name)
    if (call.method === 'PUT') return updateObject(rest, call, definition, namespace, name, subresource)
    if (call.method === 'PATCH') return patchObject(rest, call, definition, namespace, name, subresource)
    throw methodNotAllowed()
  }
}

function isForImages({ group, version, resource, subresource, namespace }: ResourceRequest): boolean {
  const isResource = group === imagesResource.group && version === imagesResource.version && resource === imagesResource.resource
  return isResource && subresource === '' && namespace !== ''
}

/**
 * Throws 404 unless the path has a namespace exactly where the kind has one. Rights were checked in the path's namespace, so what belongs
 * to the whole cluster must not be reached through one. A Namespace is read as lying in itself.
 */
function checkScope(kind: { readonly resource: string; readonly namespaced: boolean }, { namespace, name }: ResourceRequest): void {
  const isItself = kind.resource === 'namespaces' && name === namespace
  if (kind.namespaced ? name !== '' && namespace === '' : namespace !== '' && !isItself) throw noSuchResource()
}
