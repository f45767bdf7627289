// Chooses the form of an answer from the Accept header: JSON, YAML or protobuf; the object, its Table, or its metadata.
// A client that prefers protobuf but also accepts JSON gets JSON, which is sent as it is stored.
// Source: RFC 9110 section 12.5.1 and Kubernetes' API concepts ("Receiving resources as Tables", "metadata-only").
import { notAcceptable } from '../status.ts'

export interface Representation {
  readonly format: 'json' | 'yaml' | 'protobuf'
  /** `object` is the resource as it is. */
  readonly as: 'object' | 'Table' | 'PartialObjectMetadata' | 'PartialObjectMetadataList' | 'APIGroupDiscoveryList'
  /** Of the form: `v1`, `v1beta1`; of discovery `v2`, `v2beta1`. */
  readonly version: string
}

interface Range {
  readonly type: string
  readonly parameters: { readonly [name: string]: string }
  readonly quality: number
}

/** The forms that a handler can give besides plain objects. */
/** `any` leaves the choice to the handler: logs and proxied answers have forms of their own. */
export type Forms = 'objects' | 'lists' | 'discovery' | 'plain' | 'any'

const versionsOf: { readonly [form: string]: readonly string[] } = {
  Table: ['v1', 'v1beta1'],
  PartialObjectMetadata: ['v1', 'v1beta1'],
  PartialObjectMetadataList: ['v1', 'v1beta1'],
}

/** The media type of Kubernetes' protobuf encoding. */
export const protobufType = 'application/vnd.kubernetes.protobuf'

const offeredAsText = 'application/json, application/yaml'
const offered = `${offeredAsText}, ${protobufType}`
const offeredStreams = `${offered}, application/json;stream=watch, application/vnd.kubernetes.protobuf;stream=watch`
const plainJson: Representation = { format: 'json', as: 'object', version: '' }

/** The representation for `accept`; throws NotAcceptable as the reference words it. Custom kinds have no protobuf form. */
export function negotiate(accept: string | undefined, forms: Forms, isCustom = false): Representation {
  if (accept === undefined || accept.trim() === '' || accept === '*/*' || accept === 'application/json' || forms === 'any') return plainJson
  const ranges = parseAccept(accept)
  const candidates = ranges.flatMap((range) => representationOf(range, forms, isCustom) ?? [])
  const [first] = candidates
  if (first !== undefined) {
    // The items of a metadata list have a kind only in JSON, and Go's client would find them unequal to watched ones.
    if (first.format !== 'protobuf' || first.as === 'PartialObjectMetadataList') return first
    return candidates.find(({ format, as }) => format === 'json' && as === first.as) ?? first
  }
  // The server's own paths answer whatever form they have.
  if (forms === 'discovery') return plainJson
  const isKnown = ranges.some(({ type }) => formatOf(type) !== undefined)
  if (isKnown) throw notAcceptable(`only the following media types are accepted: ${isCustom ? offeredAsText : offered}`)
  throw notAcceptable(`406: Not Acceptable\n\nAvailable representations: ${forms === 'lists' ? offeredStreams : offered}`)
}

/** The representation of errors: JSON, unless the client accepts only protobuf. */
export function errorRepresentation(accept = ''): Representation {
  const isProtobufOnly = accept.includes(protobufType) && !/json|\*/.test(accept)
  return isProtobufOnly ? { ...plainJson, format: 'protobuf' } : plainJson
}

function representationOf({ type, parameters }: Range, forms: Forms, isCustom: boolean): Representation | undefined {
  const format = formatOf(type)
  const as = parameters['as'] ?? ''
  const form = as === '' ? plainJson : transform(as, parameters, forms)
  if (format === undefined || form === undefined) return undefined
  const hasMessage = as === '' ? !isCustom : as.startsWith('PartialObjectMetadata') && form.version === 'v1'
  return format !== 'protobuf' || hasMessage ? { ...form, format } : undefined
}

function formatOf(type: string): Representation['format'] | undefined {
  if (type === protobufType) return 'protobuf'
  if (type === 'application/json' || type === '*/*' || type === 'application/*') return 'json'
  if (type === 'application/yaml') return 'yaml'
  return undefined
}

function transform(as: string, parameters: Range['parameters'], forms: Forms): Omit<Representation, 'format'> | undefined {
  const version = parameters['v'] ?? ''
  if (as === 'APIGroupDiscoveryList') {
    const fits = forms === 'discovery' && parameters['g'] === 'apidiscovery.k8s.io' && (version === 'v2' || version === 'v2beta1')
    return fits ? { as, version } : undefined
  }
  if (forms === 'plain' || forms === 'discovery') return undefined
  if (as !== 'Table' && as !== 'PartialObjectMetadata' && as !== 'PartialObjectMetadataList') return undefined
  if (parameters['g'] !== 'meta.k8s.io' || versionsOf[as]?.includes(version) !== true) return undefined
  return { as, version }
}

/** Media ranges by falling quality; equal ones stay in order. Ranges that can't be read are skipped. */
function parseAccept(accept: string): readonly Range[] {
  const ranges: Range[] = []
  for (const part of accept.split(',')) {
    const [type = '', ...rest] = part.split(';').map((piece) => piece.trim())
    const parameters: { [name: string]: string } = {}
    for (const piece of rest) {
      const at = piece.indexOf('=')
      if (at > 0) parameters[piece.slice(0, at).trim()] = piece.slice(at + 1).trim()
    }
    const quality = Number(parameters['q'] ?? '1')
    if (type !== '') ranges.push({ type: type.toLowerCase(), parameters, quality: Number.isFinite(quality) ? quality : 1 })
  }
  return ranges.sort((a, b) => b.quality - a.quality)
}
