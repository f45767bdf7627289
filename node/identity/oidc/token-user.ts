// Makes a user of the claims of a token whose signature holds, or says why it stands for nobody. Pure.
// Source: OpenID Connect Core 1.0, 3.1.3.7; Kubernetes API reference, JWTAuthenticator.
import { stringIn } from '../../objects/access.ts'
import type { Compiled } from '../../cel/expression.ts'
import { CelError, type Value } from '../../cel/values.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { Condition, JwtAuthenticator, Mapping } from '../model/authentication.ts'
import { evaluatorOf } from '../model/claim-expressions.ts'
import { credentialFact, type User } from '../users.ts'
import { earlyMs } from './limits.ts'

/** Whom a token stands for and until when, or why it is refused. */
export type TokenVerdict = { readonly user: User; readonly expiresMs: number } | { readonly refusal: string }

/** Leaves the mapping of a token at the first thing that speaks against it. */
class Refusal extends Error {}

const unverifiedEmail =
  'the provider has not verified the email address. Verify it there, or ask an administrator to identify users ' +
  'by another claim, as Authentik requires: `shoal oidc setup` with `--username-claim sub`'

type Evaluate = (expression: Compiled) => Value

const claimOf = (claims: JsonObject, name: string): Json | undefined =>
  Object.hasOwn(claims, name) ? claims[name] : undefined

function textOf(value: Json | Value | undefined, what: string): string {
  if (typeof value === 'string') return value
  throw new Refusal(value === undefined ? `the token has no ${what}` : `the token's ${what} is no string`)
}

/** One text counts as a list of it, and null as an empty one. */
function textsOf(value: Json | Value | undefined, what: string): readonly string[] {
  if (value === undefined || value === null) return []
  const items: readonly (Json | Value)[] = Array.isArray(value) ? value : [value]
  return items.map((item) => textOf(item, what))
}

function mappedText(mapping: Mapping, claims: JsonObject, evaluate: Evaluate, what: string): string {
  if ('expression' in mapping) return textOf(evaluate(mapping.expression), what)
  return textOf(claimOf(claims, mapping.claim), `claim ${JSON.stringify(mapping.claim)}`)
}

const evaluatedTexts = (value: Value, what: string): readonly string[] =>
  textsOf(value, what).filter((text) => text !== '')

function nameOf(mapping: Mapping, claims: JsonObject, evaluate: Evaluate): string {
  const name = mappedText(mapping, claims, evaluate, 'user name')
  if (name === '') throw new Refusal("the token's user name is empty")
  if ('expression' in mapping) return name
  const isUnverified =
    mapping.claim === 'email' && claims['email_verified'] !== undefined && claims['email_verified'] !== true
  if (isUnverified) throw new Refusal(unverifiedEmail)
  return mapping.prefix + name
}

function groupsOf(mapping: Mapping | undefined, claims: JsonObject, evaluate: Evaluate): readonly string[] {
  if (mapping === undefined) return []
  if ('expression' in mapping) return evaluatedTexts(evaluate(mapping.expression), 'group')
  const given = claimOf(claims, mapping.claim)
  // Without its groups the user could pass a rule that is meant to keep a group out.
  const source = stringIn(claims, '_claim_names', mapping.claim)
  if (given === undefined && source !== '')
    throw new Refusal('the token leaves its groups to another address (a distributed claim), which Shoal does not ask')
  return textsOf(given, 'group').map((group) => mapping.prefix + group)
}

function extraOf({ extra }: JwtAuthenticator, claims: JsonObject, evaluate: Evaluate): NonNullable<User['extra']> {
  const id = stringIn(claims, 'jti')
  const mapped = extra.map(({ key, expression }) => [key, evaluatedTexts(evaluate(expression), key)] as const)
  return {
    ...(id === '' ? {} : { [credentialFact]: [`JTI=${id}`] }),
    ...Object.fromEntries(mapped.filter(([, values]) => values.length > 0)),
  }
}

function checkConditions(conditions: readonly Condition[], evaluate: Evaluate): void {
  const broken = conditions.find(({ expression }) => evaluate(expression) !== true)
  if (broken !== undefined) throw new Refusal(broken.message || 'a rule of the cluster does not let this token in')
}

function userOf(authenticator: JwtAuthenticator, claims: JsonObject): User {
  const evaluate = evaluatorOf(claims)
  const name = nameOf(authenticator.username, claims, evaluate)
  const groups = groupsOf(authenticator.groups, claims, evaluate)
  const uid = authenticator.uid === undefined ? '' : mappedText(authenticator.uid, claims, evaluate, 'uid')
  const extra = extraOf(authenticator, claims, evaluate)
  const missed = authenticator.requiredClaims.find(({ claim, value }) => claimOf(claims, claim) !== value)
  if (missed !== undefined)
    throw new Refusal(`the token's claim ${JSON.stringify(missed.claim)} has not the value that the cluster asks for`)
  checkConditions(authenticator.claimConditions, evaluate)
  checkConditions(authenticator.userConditions, evaluatorOf({ username: name, uid, groups, extra }))
  return { name, groups, ...(uid === '' ? {} : { uid }), ...(Object.keys(extra).length === 0 ? {} : { extra }) }
}

/** Some providers write their times as texts. */
const millisecondsOf = (seconds: Json | undefined): number =>
  typeof seconds === 'number' || typeof seconds === 'string' ? Number(seconds) * 1000 : Number.NaN

/** The verdict on the claims at this time. */
export function judgeClaims(authenticator: JwtAuthenticator, claims: JsonObject, nowMs: number): TokenVerdict {
  const expiresMs = millisecondsOf(claims['exp'])
  const hasBegun = millisecondsOf(claims['nbf'] ?? 0) <= nowMs + earlyMs
  if (!(expiresMs > nowMs)) return { refusal: 'the token has expired' }
  if (!hasBegun) return { refusal: 'the token is not valid yet' }
  try {
    const isForCluster = textsOf(claims['aud'], 'audience').some((audience) =>
      authenticator.issuer.audiences.includes(audience),
    )
    return isForCluster
      ? { user: userOf(authenticator, claims), expiresMs }
      : { refusal: 'the token is for another audience' }
  } catch (error) {
    if (error instanceof Refusal) return { refusal: error.message }
    if (error instanceof CelError)
      return { refusal: `an expression of the cluster fails on this token: ${error.message}` }
    throw error
  }
}
