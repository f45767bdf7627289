// Named formats of texts, with what is wrong with a text. Source: Kubernetes documentation, "Common Expression Language
// in Kubernetes", format.
import {
  dns1035Label,
  dnsLabel,
  dnsSubdomain,
  labelValueErrors,
  maskTrailingDash,
  qualifiedName,
} from '../../objects/names.ts'
import { global, method } from '../functions.ts'
import type { Overload } from '../functions.ts'
import { timestampOf } from '../times.ts'
import { opaqueType } from '../types.ts'
import { Opaque, Optional, nothing } from '../values.ts'

const formatName = 'kubernetes.NamedFormat'

class Format extends Opaque {
  readonly type = opaqueType(formatName)
  readonly name: string
  readonly errors: (text: string) => readonly string[]

  constructor(name: string, errors: (text: string) => readonly string[]) {
    super()
    this.name = name
    this.errors = errors
  }

  equals(other: Opaque): boolean {
    return other instanceof Format && other.name === this.name
  }

  /** The length of a pattern that would say the same. */
  override get size(): number {
    return patternLengths[this.name] ?? 30
  }
}

const patternLengths: { readonly [name: string]: number } = {
  dns1123Subdomain: 60,
  dns1123SubdomainPrefix: 60,
  qualifiedName: 60,
  labelValue: 40,
  uri: 1103,
  uuid: 77,
  byte: 84,
  date: 134,
  datetime: 134,
}

const pattern =
  (shape: RegExp, message: string) =>
  (text: string): readonly string[] =>
    shape.test(text) ? [] : [message]

function isTime(text: string): boolean {
  try {
    timestampOf(text.replace(/[Tt ]/, 'T'))
    return true
  } catch {
    return false
  }
}

const isRequestUri = (text: string): boolean =>
  !/[\p{Cc} ]|%(?![0-9a-fA-F]{2})/u.test(text) && (text.startsWith('/') || URL.canParse(text))

const formats: { readonly [name: string]: (text: string) => readonly string[] } = {
  dns1123Label: dnsLabel,
  dns1123Subdomain: dnsSubdomain,
  dns1035Label,
  qualifiedName,
  dns1123LabelPrefix: (text) => dnsLabel(maskTrailingDash(text)),
  dns1123SubdomainPrefix: (text) => dnsSubdomain(maskTrailingDash(text)),
  dns1035LabelPrefix: (text) => dns1035Label(maskTrailingDash(text)),
  labelValue: labelValueErrors,
  uri: (text) => (isRequestUri(text) ? [] : [`parse "${text}": invalid URI for request`]),
  uuid: pattern(
    /^[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}$/i,
    'does not match the UUID format',
  ),
  byte: pattern(/^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/, 'invalid base64'),
  date: (text) => (/^\d{4}-\d\d-\d\d$/.test(text) && isTime(`${text}T00:00:00Z`) ? [] : ['invalid date']),
  datetime: (text) => (isTime(text) ? [] : ['invalid datetime']),
}

const named = new Map(Object.entries(formats).map(([name, errors]) => [name, new Format(name, errors)]))

export const formatFunctions: readonly Overload[] = [
  ...[...named].map(([name, format]) => global(`format.${name}`, [], formatName, () => format)),
  global('format.named', ['string'], `optional(${formatName})`, (name) => {
    const format = named.get(name)
    return format === undefined ? nothing : new Optional(format)
  }),
  method(
    'validate',
    [formatName, 'string'],
    'optional(list(string))',
    (format: Format, text) => {
      const errors = format.errors(text)
      return errors.length === 0 ? nothing : new Optional(errors)
    },
    'format',
  ),
]
