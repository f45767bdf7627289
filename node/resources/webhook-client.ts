// Where a webhook is asked: at an address, or at a Service of the cluster. Of admission and of conversion alike.
// Source: Kubernetes API reference, WebhookClientConfig; messages are the reference's.
import { has, numberIn, objectIn, stringIn } from '../objects/access.ts'
import type { WebhookClientConfig } from '../objects/generated/admissionregistration-v1.ts'
import { dnsSubdomain, portNumber } from '../objects/names.ts'
import type { JsonOf } from '../objects/typed-json.ts'
import type { FieldErrors } from './field-errors.ts'

const form = '; desired format: https://host[/path]'

function validateUrl(errors: FieldErrors, text: string, path: string): void {
  const url = URL.parse(text)
  const scheme = /^([a-z][a-z0-9+.-]*):/i.exec(text)?.[1]?.toLowerCase() ?? ''
  if (scheme !== 'https') errors.invalid(path, scheme, `'https' is the only allowed URL scheme${form}`)
  // Browsers' rules would take `https:host` and `https:/host` too.
  const hasHost = /^[^/?#]*\/\/[^/?#]/.test(text)
  if (!hasHost) errors.invalid(path, '', `host must be specified${form}`)
  else if (url === null && scheme !== '')
    errors.required(path, `url must be a valid URL: its host or port is malformed${form}`)
  if (url === null) return
  if (url.username !== '' || url.password !== '')
    errors.invalid(
      path,
      [url.username, ...(url.password === '' ? [] : ['xxxxx'])].join(':'),
      'user information is not permitted in the URL',
    )
  if (url.hash !== '') errors.invalid(path, url.hash.slice(1), 'fragments are not permitted in the URL')
  if (url.search !== '') errors.invalid(path, url.search.slice(1), 'query parameters are not permitted in the URL')
}

/** A path is steps of names: neither a query nor an empty step. */
function validatePath(errors: FieldErrors, given: string, path: string): void {
  if (given === '' || given === '/') return
  if (!given.startsWith('/')) errors.invalid(path, given, "must start with a '/'")
  for (const [at, step] of given.slice(1).replace(/\/$/, '').split('/').entries()) {
    if (step === '') errors.invalid(path, given, `segment[${at}] may not be empty`)
    else for (const problem of dnsSubdomain(step)) errors.invalid(path, given, `segment[${at}]: ${problem}`)
  }
}

/** Adds what is wrong with a client configuration. */
export function validateClient(errors: FieldErrors, client: JsonOf<WebhookClientConfig>, path: string): void {
  if (has(client, 'url') === has(client, 'service')) {
    errors.required(path, 'exactly one of url or service is required')
    return
  }
  if (has(client, 'url')) {
    validateUrl(errors, stringIn(client, 'url'), `${path}.url`)
    return
  }
  const service = objectIn(client, 'service')
  for (const field of ['name', 'namespace'] as const)
    if (stringIn(service, field) === '') errors.required(`${path}.service.${field}`)
  const port = numberIn(service, 'port') ?? 443
  for (const problem of portNumber(port)) errors.invalid(`${path}.service.port`, port, `port is not valid: ${problem}`)
  validatePath(errors, stringIn(service, 'path'), `${path}.service.path`)
}
