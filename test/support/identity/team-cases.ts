// Configurations and tokens with the verdicts of Kubernetes. Unit tests hold Shoal to these verdicts, and a test with
// the real server holds the verdicts to it.
import type { JsonObject } from '../../../node/objects/json.ts'

const issuer = { url: 'https://localhost:1', audiences: ['shoal'] }
const username = { claim: 'sub', prefix: '' }
const good = { issuer, claimMappings: { username } }
const file = (fields: JsonObject): JsonObject => ({
  apiVersion: 'apiserver.config.k8s.io/v1',
  kind: 'AuthenticationConfiguration',
  ...fields,
})
const one = (changes: JsonObject): JsonObject => file({ jwt: [{ ...good, ...changes }] })
const withIssuer = (changes: JsonObject): JsonObject => one({ issuer: { ...issuer, ...changes } })
const withMappings = (changes: JsonObject): JsonObject => one({ claimMappings: { username, ...changes } })
const withRules = (...claimValidationRules: readonly JsonObject[]): JsonObject => one({ claimValidationRules })
const withExtra = (key: string, valueExpression = '"a"'): JsonObject =>
  withMappings({ extra: [{ key, valueExpression }] })

/** Each with words that its refusal has. */
export const wrongConfigurations: readonly (readonly [JsonObject, string])[] = [
  [one({ isuer: {} }), 'unknown field "jwt[0].isuer"'],
  [withIssuer({ url: '' }), 'jwt[0].issuer.url: Required value'],
  [
    withIssuer({ url: 'http://localhost:1' }),
    'jwt[0].issuer.url: Invalid value: "http://localhost:1": URL scheme must be https',
  ],
  [withIssuer({ url: 'https://a:b@localhost:1' }), 'URL must not contain a username or password'],
  [withIssuer({ url: 'https://localhost:1?a=b' }), 'URL must not contain a query'],
  [withIssuer({ url: 'https://localhost:1#a' }), 'URL must not contain a fragment'],
  [
    withIssuer({ discoveryURL: 'https://localhost:1/' }),
    'jwt[0].issuer.discoveryURL: Invalid value: "https://localhost:1/": discoveryURL must be different from URL',
  ],
  [
    withIssuer({ audiences: [] }),
    'jwt[0].issuer.audiences: Required value: at least one jwt[0].issuer.audiences is required',
  ],
  [withIssuer({ audiences: ['a', 'b'] }), 'audienceMatchPolicy must be MatchAny for multiple audiences'],
  [
    withIssuer({ audiences: ['a', 'a'], audienceMatchPolicy: 'MatchAny' }),
    'jwt[0].issuer.audiences[1]: Duplicate value: "a"',
  ],
  [withIssuer({ audienceMatchPolicy: 'All' }), 'audienceMatchPolicy must be empty or MatchAny for single audience'],
  [
    withIssuer({ certificateAuthority: 'none' }),
    'jwt[0].issuer.certificateAuthority: Invalid value: "<omitted>": data does not contain any valid RSA or ECDSA certificates',
  ],
  [withIssuer({ egressSelectorType: 'cluster' }), 'egress selector'],
  [file({ jwt: [good, good] }), 'jwt[1].issuer.url: Duplicate value: "https://localhost:1"'],
  [withRules({}), 'jwt[0].claimValidationRules[0]: Required value: claim or expression is required'],
  [withRules({ claim: 'a', expression: 'true' }), "claim and expression can't both be set"],
  [
    withRules({ claim: 'a', message: 'b' }),
    'jwt[0].claimValidationRules[0].message: Invalid value: "b": may not be specified when claim is set',
  ],
  [withRules({ expression: 'true', requiredValue: 'b' }), 'may not be specified when expression is set'],
  [withRules({ claim: 'a' }, { claim: 'a' }), 'jwt[0].claimValidationRules[1].claim: Duplicate value: "a"'],
  [
    withRules({ expression: 'claims.admin' }),
    'jwt[0].claimValidationRules[0].expression: Invalid value: "claims.admin": must evaluate to bool',
  ],
  [
    withRules({ expression: 'user.uid == 1' }),
    "compilation failed: ERROR: <input>:1:1: undeclared reference to 'user'",
  ],
  [withMappings({ username: {} }), 'jwt[0].claimMappings.username: Required value: claim or expression is required'],
  [
    withMappings({ username: { claim: 'sub' } }),
    'jwt[0].claimMappings.username.prefix: Required value: prefix is required when claim is set',
  ],
  [
    withMappings({ groups: { expression: 'claims.a', prefix: '' } }),
    'jwt[0].claimMappings.groups.prefix: Invalid value: "": may not be specified when expression is set',
  ],
  [
    withMappings({ username: { expression: 'claims.email' } }),
    'claims.email_verified must be used in claimMappings.username.expression',
  ],
  [
    withMappings({ username: { expression: 'claims.?email.orValue("")' } }),
    'claims.email_verified must be used in claimMappings.username.expression',
  ],
  [
    withMappings({ uid: { claim: 'a', expression: 'claims.a' } }),
    'jwt[0].claimMappings.uid: Invalid value: "": claim and expression can\'t both be set',
  ],
  [withExtra('team'), 'jwt[0].claimMappings.extra[0].key: Invalid value: "team": must be a domain-prefixed path'],
  [withExtra('example.org/Team'), 'must be lowercase'],
  [withExtra('a.k8s.io/team'), 'k8s.io, kubernetes.io and their subdomains are reserved for Kubernetes use'],
  [withExtra('example.org/team', ''), 'jwt[0].claimMappings.extra[0].valueExpression: Required value'],
  [one({ userValidationRules: [{ message: 'a' }] }), 'jwt[0].userValidationRules[0].expression: Required value'],
  [one({ userValidationRules: [{ expression: 'user.name == "a"' }] }), "undefined field 'name'"],
  [
    file({ anonymous: { enabled: false, conditions: [{ path: '/livez' }] } }),
    'enabled should be set to true when conditions are defined',
  ],
]

/**
 * Rules for one provider, and tokens: the claims that differ from Ann's usual ones, and the user's name if it counts.
 */
export interface TokenCases {
  readonly authenticator: JsonObject
  readonly issuer?: JsonObject
  readonly tokens: readonly (readonly [claims: JsonObject, name: string | undefined, header?: JsonObject])[]
}

const inSeconds = (seconds: number): number => Math.floor(Date.now() / 1000) + seconds
const ann = 'oidc:ann@example.org'

/** They are made when asked for, since tokens have times. */
export const tokenCases = (): readonly TokenCases[] => [
  {
    authenticator: {},
    tokens: [
      [{}, ann],
      [{ jti: 'one' }, ann],
      [{}, ann, { kid: undefined }],
      [{}, ann, { alg: 'PS384' }],
      [{}, undefined, { kid: 'other' }],
      [{ exp: inSeconds(-1) }, undefined],
      [{ exp: undefined }, undefined],
      [{ exp: String(inSeconds(3_600)) }, ann],
      [{ nbf: inSeconds(30) }, ann],
      [{ nbf: inSeconds(280) }, undefined],
      [{ aud: 'other' }, undefined],
      [{ aud: ['other', 'shoal'] }, ann],
      [{ aud: undefined }, undefined],
      [{ iss: 'https://localhost:1' }, undefined],
      [{ email_verified: false }, undefined],
      [{ email_verified: 'true' }, undefined],
      [{ email_verified: null }, undefined],
      [{ email_verified: undefined }, ann],
      [{ email: undefined }, undefined],
      [{ email: 7 }, undefined],
      [{ groups: 'one' }, ann],
      [{ groups: undefined }, ann],
      [{ groups: null }, ann],
      [{ groups: [1] }, undefined],
      [{ groups: ['system:masters'] }, ann],
    ],
  },
  {
    issuer: { audiences: ['shoal', 'second'], audienceMatchPolicy: 'MatchAny' },
    authenticator: {
      claimValidationRules: [
        { claim: 'email', requiredValue: 'ann@example.org' },
        { expression: 'claims.?email_verified.orValue(true) == true', message: 'verify your address' },
        { expression: '!has(claims.nbf) || claims.exp - claims.nbf <= 86400.0' },
      ],
      claimMappings: {
        username: { expression: 'claims.?nick.orValue(claims.email)' },
        groups: { expression: 'claims.?roles.orValue("").split(",").map(role, role)' },
        uid: { claim: 'sub' },
        extra: [
          { key: 'example.org/site', valueExpression: 'claims.?place.home__dash__town.orValue(null)' },
          { key: 'example.org/groups', valueExpression: 'claims.groups' },
        ],
      },
      userValidationRules: [
        {
          expression: "!user.username.startsWith('system:') && user.groups.all(g, !g.startsWith('system:'))",
          message: 'reserved',
        },
      ],
    },
    tokens: [
      [{}, 'ann@example.org'],
      [{ aud: 'second', roles: 'a,,b', place: { 'home-town': 'Oslo' } }, 'ann@example.org'],
      [{ nick: 'annie', groups: [] }, 'annie'],
      [{ nick: '' }, undefined],
      [{ nick: 7 }, undefined],
      [{ nick: 'system:admin' }, undefined],
      [{ roles: 'system:masters' }, undefined],
      [{ roles: 7 }, undefined],
      [{ email: 'bob@example.org' }, undefined],
      [{ email_verified: false }, undefined],
      [{ nbf: inSeconds(-100_000) }, undefined],
      [{ sub: undefined }, undefined],
      [{ groups: undefined }, undefined],
      [{ groups: [true] }, undefined],
    ],
  },
]
