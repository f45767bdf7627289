// Reads an AuthenticationConfiguration: which OpenID providers are believed, how their tokens become users, and what is
// allowed without credentials. It refuses what Kubernetes refuses, in the same words, and what Shoal would not honour.
// Source: Kubernetes API reference, apiserver.config.k8s.io/v1.
import { has, isTrue, objectIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { Compiled } from '../../cel/expression.ts'
import type { JsonObject } from '../../objects/json.ts'
import { dnsSubdomain } from '../../objects/names.ts'
import { compileAbout, type Subject, usesClaim } from './claim-expressions.ts'
import type { Read } from '../../objects/team/settings.ts'
import {
  duplicates,
  type FileKind,
  fileProblems,
  invalidValue,
  requiredValue,
  type Shape,
  texts,
} from '../../objects/team/shape.ts'

/** Where a provider is. */
export interface Issuer {
  readonly url: string
  /** Empty for the usual place below `url`. */
  readonly discoveryUrl: string
  /** PEM; empty for the authorities that the machine trusts. */
  readonly ca: string
  readonly audiences: readonly string[]
}

/** Where a part of the user comes from. */
export type Mapping = { readonly claim: string; readonly prefix: string } | { readonly expression: Compiled }

/** An expression that must be true. */
export interface Condition {
  readonly expression: Compiled
  readonly message: string
}

/** One provider, and the rules for its tokens. */
export interface JwtAuthenticator {
  readonly issuer: Issuer
  readonly requiredClaims: readonly { readonly claim: string; readonly value: string }[]
  readonly claimConditions: readonly Condition[]
  readonly username: Mapping
  readonly groups: Mapping | undefined
  readonly uid: Mapping | undefined
  readonly extra: readonly { readonly key: string; readonly expression: Compiled }[]
  readonly userConditions: readonly Condition[]
}

/** The whole file. */
export interface Authentication {
  readonly jwt: readonly JwtAuthenticator[]
  /** The only paths that may be asked for without credentials; undefined for all. */
  readonly anonymousPaths: readonly string[] | undefined
}

/** What the reader must be told of the cluster. */
export interface AuthenticationWorld {
  /** The issuer of service accounts' tokens. */
  readonly ownIssuer: string
  readonly isCertificates: (pem: string) => boolean
}

const issuersMost = 64
const group = 'apiserver.config.k8s.io'
const strings = (...names: readonly string[]): { readonly [name: string]: Shape } =>
  Object.fromEntries(names.map((name) => [name, 'string']))
const listOf = (...names: readonly string[]): Shape => ({ listOf: { fields: strings(...names) } })
const prefixed: Shape = { fields: strings('claim', 'prefix', 'expression') }

const authenticatorFields = {
  issuer: {
    fields: {
      ...strings('url', 'discoveryURL', 'certificateAuthority', 'audienceMatchPolicy', 'egressSelectorType'),
      audiences: texts,
    },
  },
  claimValidationRules: listOf('claim', 'requiredValue', 'expression', 'message'),
  claimMappings: {
    fields: {
      username: prefixed,
      groups: prefixed,
      uid: { fields: strings('claim', 'expression') },
      extra: listOf('key', 'valueExpression'),
    },
  },
  userValidationRules: listOf('expression', 'message'),
}

const fileKind: FileKind = {
  kind: 'AuthenticationConfiguration',
  apiVersions: [`${group}/v1`, `${group}/v1beta1`, `${group}/v1alpha1`],
  fields: {
    jwt: { listOf: { fields: authenticatorFields } },
    anonymous: { fields: { enabled: 'boolean', conditions: listOf('path') } },
  },
}

/** Each reader adds what it finds wrong. */
type Problems = string[]

function checkUrl(problems: Problems, text: string, path: string): void {
  const url = URL.parse(text)
  const refuse = (why: string): void => void problems.push(invalidValue(path, text, why))
  if (url === null || !/^https:\/\/\S+$/i.test(text)) return refuse('URL scheme must be https')
  if (url.username !== '' || url.password !== '') refuse('URL must not contain a username or password')
  if (url.search !== '') refuse('URL must not contain a query')
  if (url.hash !== '') refuse('URL must not contain a fragment')
}

function checkAudiences(problems: Problems, issuer: JsonObject, path: string): void {
  const audiences = stringsIn(issuer, 'audiences')
  const policy = stringIn(issuer, 'audienceMatchPolicy')
  if (audiences.length === 0)
    problems.push(requiredValue(`${path}.audiences`, `at least one ${path}.audiences is required`))
  if (audiences.includes('')) problems.push(requiredValue(`${path}.audiences[${audiences.indexOf('')}]`))
  problems.push(...duplicates(audiences, (index) => `${path}.audiences[${index}]`))
  if (policy === 'MatchAny' || (policy === '' && audiences.length <= 1)) return
  const rule = audiences.length > 1 ? 'MatchAny for multiple audiences' : 'empty or MatchAny for single audience'
  problems.push(invalidValue(`${path}.audienceMatchPolicy`, policy, `audienceMatchPolicy must be ${rule}`))
}

function readIssuer(problems: Problems, issuer: JsonObject, path: string, world: AuthenticationWorld): Issuer {
  const url = stringIn(issuer, 'url')
  const discoveryUrl = stringIn(issuer, 'discoveryURL')
  const ca = stringIn(issuer, 'certificateAuthority')
  const egress = stringIn(issuer, 'egressSelectorType')
  if (url === '') problems.push(requiredValue(`${path}.url`))
  else checkUrl(problems, url, `${path}.url`)
  if (url === world.ownIssuer)
    problems.push(invalidValue(`${path}.url`, url, `URL must not overlap with disallowed issuers: [${url}]`))
  if (discoveryUrl !== '') {
    const isSame = discoveryUrl.replace(/\/+$/, '') === url.replace(/\/+$/, '')
    if (isSame)
      problems.push(invalidValue(`${path}.discoveryURL`, discoveryUrl, 'discoveryURL must be different from URL'))
    checkUrl(problems, discoveryUrl, `${path}.discoveryURL`)
  }
  checkAudiences(problems, issuer, path)
  if (ca !== '' && !world.isCertificates(ca)) {
    problems.push(
      invalidValue(
        `${path}.certificateAuthority`,
        '<omitted>',
        'data does not contain any valid RSA or ECDSA certificates',
      ),
    )
  }
  if (egress !== '')
    problems.push(
      invalidValue(
        `${path}.egressSelectorType`,
        egress,
        'Shoal has no egress selectors: each node asks the provider itself',
      ),
    )
  return { url, discoveryUrl, ca, audiences: stringsIn(issuer, 'audiences') }
}

function readExpression(problems: Problems, text: string, path: string, conditionOn?: Subject): Compiled | undefined {
  const compiled = text === '' ? undefined : compileAbout(conditionOn ?? 'claims', text, conditionOn !== undefined)
  if (compiled !== undefined && !('problem' in compiled)) return compiled
  problems.push(compiled === undefined ? requiredValue(path) : invalidValue(path, text, compiled.problem))
  return undefined
}

function readConditions(
  problems: Problems,
  rules: readonly JsonObject[],
  path: string,
  subject: Subject,
): readonly Condition[] {
  problems.push(
    ...duplicates(
      rules.map((rule) => stringIn(rule, 'expression')),
      (index) => `${path}[${index}].expression`,
    ),
  )
  return rules.flatMap((rule, index) => {
    const text = stringIn(rule, 'expression')
    // Such a rule names a claim instead.
    if (text === '' && subject === 'claims') return []
    const expression = readExpression(problems, text, `${path}[${index}].expression`, subject)
    return expression === undefined ? [] : [{ expression, message: stringIn(rule, 'message') }]
  })
}

function readRequiredClaims(
  problems: Problems,
  rules: readonly JsonObject[],
  path: string,
): JwtAuthenticator['requiredClaims'] {
  problems.push(
    ...duplicates(
      rules.map((rule) => stringIn(rule, 'claim')),
      (index) => `${path}[${index}].claim`,
    ),
  )
  return rules.flatMap((rule, index) => {
    const at = `${path}[${index}]`
    const [claim, value, message] = [
      stringIn(rule, 'claim'),
      stringIn(rule, 'requiredValue'),
      stringIn(rule, 'message'),
    ]
    const hasExpression = stringIn(rule, 'expression') !== ''
    if (claim !== '' && hasExpression) problems.push(invalidValue(at, claim, "claim and expression can't both be set"))
    else if (claim === '' && !hasExpression) problems.push(requiredValue(at, 'claim or expression is required'))
    else if (claim !== '' && message !== '')
      problems.push(invalidValue(`${at}.message`, message, 'may not be specified when claim is set'))
    else if (hasExpression && value !== '')
      problems.push(invalidValue(`${at}.requiredValue`, value, 'may not be specified when expression is set'))
    return claim === '' ? [] : [{ claim, value }]
  })
}

function readMapping(problems: Problems, mapping: JsonObject, path: string, takesPrefix: boolean): Mapping | undefined {
  const [claim, text, prefix] = [
    stringIn(mapping, 'claim'),
    stringIn(mapping, 'expression'),
    stringIn(mapping, 'prefix'),
  ]
  const hasPrefix = typeof mapping['prefix'] === 'string'
  if (claim !== '' && text !== '') {
    problems.push(invalidValue(path, '', "claim and expression can't both be set"))
    return undefined
  }
  if (claim !== '') {
    const why = 'prefix is required when claim is set. It can be set to an empty string to disable prefixing'
    if (takesPrefix && !hasPrefix) problems.push(requiredValue(`${path}.prefix`, why))
    return { claim, prefix }
  }
  if (text === '') return undefined
  if (hasPrefix) problems.push(invalidValue(`${path}.prefix`, prefix, 'may not be specified when expression is set'))
  const expression = readExpression(problems, text, `${path}.expression`)
  return expression === undefined ? undefined : { expression }
}

function extraKeyProblem(key: string): string | undefined {
  const [, domain = ''] = /^([^/]+)\/[\w/\-.~%!$&'()*+,;=:]+$/.exec(key) ?? []
  if (key !== key.toLowerCase()) return 'must be lowercase'
  if (domain === '' || dnsSubdomain(domain).length > 0) return 'must be a domain-prefixed path (such as "acme.io/foo")'
  if (/(^|\.)(k8s|kubernetes)\.io$/.test(domain))
    return 'k8s.io, kubernetes.io and their subdomains are reserved for Kubernetes use'
  return domain === 'shoal.dev' ? 'shoal.dev is reserved for Shoal' : undefined
}

function readExtra(problems: Problems, mappings: readonly JsonObject[], path: string): JwtAuthenticator['extra'] {
  problems.push(
    ...duplicates(
      mappings.map((mapping) => stringIn(mapping, 'key')),
      (index) => `${path}[${index}].key`,
    ),
  )
  return mappings.flatMap((mapping, index) => {
    const key = stringIn(mapping, 'key')
    const problem = extraKeyProblem(key)
    if (problem !== undefined)
      problems.push(
        key === '' ? requiredValue(`${path}[${index}].key`) : invalidValue(`${path}[${index}].key`, key, problem),
      )
    const expression = readExpression(
      problems,
      stringIn(mapping, 'valueExpression'),
      `${path}[${index}].valueExpression`,
    )
    return expression === undefined ? [] : [{ key, expression }]
  })
}

const unverifiedEmail =
  'claims.email_verified must be used in claimMappings.username.expression or claimMappings.extra[*].valueExpression' +
  ' or claimValidationRules[*].expression when claims.email is used in claimMappings.username.expression'

/** Anybody can give a provider the address of somebody else. */
function trustsAnyEmail({ username, extra, claimConditions }: JwtAuthenticator): boolean {
  if (!('expression' in username) || !usesClaim(username.expression.tree, 'email')) return false
  return ![username, ...extra, ...claimConditions].some(({ expression }) =>
    usesClaim(expression.tree, 'email_verified'),
  )
}

function readAuthenticator(
  problems: Problems,
  given: JsonObject,
  path: string,
  world: AuthenticationWorld,
): JwtAuthenticator | undefined {
  const rules = objectsIn(given, 'claimValidationRules')
  const mappings = objectIn(given, 'claimMappings')
  const namePath = `${path}.claimMappings.username`
  const { username, ...others } = {
    issuer: readIssuer(problems, objectIn(given, 'issuer'), `${path}.issuer`, world),
    requiredClaims: readRequiredClaims(problems, rules, `${path}.claimValidationRules`),
    claimConditions: readConditions(problems, rules, `${path}.claimValidationRules`, 'claims'),
    username: readMapping(problems, objectIn(mappings, 'username'), namePath, true),
    groups: readMapping(problems, objectIn(mappings, 'groups'), `${path}.claimMappings.groups`, true),
    uid: readMapping(problems, objectIn(mappings, 'uid'), `${path}.claimMappings.uid`, false),
    extra: readExtra(problems, objectsIn(mappings, 'extra'), `${path}.claimMappings.extra`),
    userConditions: readConditions(
      problems,
      objectsIn(given, 'userValidationRules'),
      `${path}.userValidationRules`,
      'user',
    ),
  }
  const nameExpression = stringIn(mappings, 'username', 'expression')
  if (nameExpression === '' && stringIn(mappings, 'username', 'claim') === '')
    problems.push(requiredValue(namePath, 'claim or expression is required'))
  if (username === undefined) return undefined
  const authenticator = { username, ...others }
  if (trustsAnyEmail(authenticator))
    problems.push(invalidValue(`${namePath}.expression`, nameExpression, unverifiedEmail))
  return authenticator
}

function readAnonymous(problems: Problems, file: JsonObject): Authentication['anonymousPaths'] {
  if (!has(file, 'anonymous')) return undefined
  const conditions = objectsIn(file, 'anonymous', 'conditions')
  if (isTrue(file, 'anonymous', 'enabled'))
    return conditions.length === 0 ? undefined : conditions.map((condition) => stringIn(condition, 'path'))
  if (conditions.length > 0)
    problems.push(
      invalidValue('anonymous.conditions', conditions, 'enabled should be set to true when conditions are defined'),
    )
  return []
}

/** The configuration with its expressions compiled, or all that is wrong with it. */
export function readAuthentication(file: JsonObject, world: AuthenticationWorld): Read<Authentication> {
  const problems = [...fileProblems(file, fileKind)]
  const given = objectsIn(file, 'jwt')
  if (given.length > issuersMost)
    problems.push(`jwt: Too many: ${given.length}: must have at most ${issuersMost} items`)
  if (problems.length > 0) return { problems }
  const jwt = given.flatMap((one, index) => readAuthenticator(problems, one, `jwt[${index}]`, world) ?? [])
  for (const field of ['url', 'discoveryURL']) {
    problems.push(
      ...duplicates(
        given.map((one) => stringIn(one, 'issuer', field)),
        (index) => `jwt[${index}].issuer.${field}`,
      ),
    )
  }
  const anonymousPaths = readAnonymous(problems, file)
  return problems.length > 0 ? { problems } : { value: { jwt, anonymousPaths } }
}
