// Shoal beside the real kube-apiserver, both with the same AuthenticationConfiguration and audit Policy: the same
// configurations are refused, the same tokens stand for the same users, and the same requests leave the same events.
import { deepEqual, equal, match, notEqual, ok } from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { isDeepStrictEqual } from 'node:util'
import { readKubeconfig } from '../../../node/cli/kubeconfig.ts'
import { objectIn, objectsIn, stringIn } from '../../../node/objects/access.ts'
import type { Json, JsonObject } from '../../../node/objects/json.ts'
import { type ControlPlane, startControlPlane } from '../../bench/parts/control-plane.ts'
import { run } from '../../support/clusters/cluster.ts'
import { condaProgram } from '../../support/conda.ts'
import { eventually } from '../../support/eventually.ts'
import { TestProvider } from '../../support/identity/oidc-provider.ts'
import { reservePort } from '../../support/network/ports.ts'
import { TeamBench } from '../../support/identity/team.ts'
import { tokenCases, wrongConfigurations } from '../../support/identity/team-cases.ts'

interface Request {
  readonly method?: string
  readonly path: string
  readonly body?: Json
  /** In place of the administrator's certificate; empty for no credentials at all. */
  readonly token?: string
  readonly headers?: { readonly [name: string]: string }
}

/** Sends a request to the server of a kubeconfig. */
async function ask(
  kubeconfig: string,
  { method = 'GET', path, body, token, headers }: Request,
): Promise<{ readonly status: number; readonly body: string }> {
  const { server, ca, certificate: cert, key } = await readKubeconfig(kubeconfig)
  const bearer = token === undefined || token === '' ? {} : { authorization: `Bearer ${token}` }
  const options = {
    method,
    ca,
    ...(token === undefined ? { cert, key } : {}),
    agent: false,
    headers: { 'content-type': 'application/json', 'user-agent': 'test', ...bearer, ...headers },
  }
  return new Promise((resolve, reject) => {
    const sent = request(
      server + path,
      options,
      (answer) => void text(answer).then((all) => resolve({ status: answer.statusCode ?? 0, body: all }), reject),
    )
    sent.on('error', reject).end(body === undefined ? undefined : JSON.stringify(body))
  })
}

const policy = {
  apiVersion: 'audit.k8s.io/v1',
  kind: 'Policy',
  omitManagedFields: true,
  rules: [
    { level: 'None', resources: [{ resources: ['limitranges'] }] },
    { level: 'RequestResponse', resources: [{ resources: ['configmaps'] }] },
    { level: 'Request', verbs: ['patch', 'delete'], omitStages: ['RequestReceived'] },
    { level: 'Metadata' },
  ],
}

const place = '/api/v1/namespaces/shop'
const rbac = '/apis/rbac.authorization.k8s.io/v1/namespaces/shop'
const greeting = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'greeting', namespace: 'shop' },
  data: { text: 'hello' },
}
const merge = { 'content-type': 'application/merge-patch+json' }
const pod = { metadata: { name: 'web' }, spec: { hostPID: true, containers: [{ name: 'web', image: 'web' }] } }

const setUp: readonly Request[] = [
  {
    path: '/api/v1/namespaces',
    body: { metadata: { name: 'shop', labels: { 'pod-security.kubernetes.io/audit': 'baseline' } } },
  },
  { path: `${place}/serviceaccounts`, body: { metadata: { name: 'default' } } },
  {
    path: `${rbac}/roles`,
    body: { metadata: { name: 'reader' }, rules: [{ apiGroups: [''], resources: ['configmaps'], verbs: ['get'] }] },
  },
  {
    path: `${rbac}/rolebindings`,
    body: {
      metadata: { name: 'readers' },
      roleRef: { kind: 'Role', name: 'reader' },
      subjects: [{ kind: 'Group', name: 'oidc:shop' }],
    },
  },
]

const story = (token: string): readonly Request[] => [
  { method: 'POST', path: `${place}/configmaps`, body: greeting },
  { method: 'POST', path: `${place}/configmaps`, body: greeting },
  { path: `${place}/configmaps/greeting`, token, headers: { 'x-forwarded-for': '192.0.2.7, 192.0.2.8' } },
  { path: `${place}/configmaps?fieldSelector=metadata.name%3Dgreeting` },
  { method: 'PUT', path: `${place}/configmaps/greeting`, body: { ...greeting, data: { text: 'hi' } } },
  { method: 'PATCH', path: `${place}/configmaps/greeting`, body: { data: { more: 'yes' } }, headers: merge },
  { method: 'DELETE', path: `${place}/configmaps/greeting`, token },
  { method: 'DELETE', path: `${place}/configmaps/greeting` },
  {
    method: 'PATCH',
    path: '/apis/apps/v1/namespaces/shop/deployments/none/status',
    body: { status: {} },
    headers: merge,
  },
  { method: 'POST', path: `${place}/secrets`, body: { metadata: { name: 'door' }, stringData: { word: 'sesame' } } },
  { method: 'POST', path: `${place}/pods`, body: pod },
  { path: `${place}/services?watch=true&timeoutSeconds=1` },
  { path: `${place}/pods`, headers: { 'impersonate-user': 'bob', 'impersonate-group': 'sales' } },
  { path: `${place}/pods`, token, headers: { 'impersonate-user': 'bob' } },
  { path: `${place}/pods`, token: 'wrong' },
  { path: `${place}/limitranges` },
  { path: place },
  { path: '/livez', token: '' },
  { path: '/version', token: '' },
]

/** Without what must differ: times, uids, versions, the administrator's name, and how long the real server took. */
function comparable(event: Json): Json {
  const own = /^(uid|resourceVersion|creationTimestamp|\w+Timestamp|shoal\.dev\/peer|apiserver\.latency\.k8s\.io\/.*)$/
  const plain = JSON.stringify(event, (name, value: unknown) => (own.test(name) ? undefined : value))
  const same: Json = JSON.parse(
    plain
      .replaceAll('"kubernetes-admin"', '"admin"')
      .replaceAll(/X509SHA256=\w{64}/g, 'X509SHA256')
      .replaceAll(',"annotations":{}', ''),
  )
  return same
}

describe('e2e / kubernetes / team beside the real server', function () {
  this.timeout(180_000)
  let providers: readonly TestProvider[] = []
  let bench: TeamBench
  let real: ControlPlane
  let kubeconfigs: readonly [string, string]
  const [searched, log] = [process.env['PATH'], 'audit.log']

  before(async () => {
    process.env['PATH'] = `${dirname(condaProgram('etcd'))}:${searched}`
    bench = await TeamBench.start()
    providers = await Promise.all(tokenCases().map(() => TestProvider.start()))
    const jwt = tokenCases().map(({ authenticator, issuer }, at) => {
      const [usual] = objectsIn(providers[at]?.configuration(), 'jwt')
      return { ...usual, ...authenticator, issuer: { ...objectIn(usual, 'issuer'), ...issuer } }
    })
    const files = [
      { ...providers[0]?.configuration(), jwt, anonymous: { enabled: true, conditions: [{ path: '/livez' }] } },
      policy,
    ].map((file) => bench.file(file))
    const [configuration = '', policyFile = ''] = files
    const flags = ['--authentication-config', configuration, '--audit-policy-file', policyFile, '--audit-log-path', log]
    real = await startControlPlane({ replicas: 1, controllers: false, flags })
    kubeconfigs = [real.kubeconfig, join(bench.api.directory, 'config')]
    await bench.shoal('oidc', 'setup', configuration)
    await bench.shoal('audit', 'setup', policyFile)
    await eventually(
      'the real server',
      async () => (await ask(real.kubeconfig, { path: '/readyz' }).catch(() => undefined))?.status === 200,
      150_000,
    )
  })
  after(async () => {
    process.env['PATH'] = searched
    await Promise.all([real.end(), bench.stop(), ...providers.map((provider) => provider.stop())])
  })

  it('the same tokens stand for the same users', async () => {
    const differences: object[] = []
    for (const [at, { tokens }] of tokenCases().entries()) {
      for (const [claims, name, header] of tokens) {
        const token = (await providers[at]?.token(claims, header)) ?? ''
        const [theirs, ours] = await Promise.all(
          kubeconfigs.map(async (kubeconfig) => {
            const { status, body } = await ask(kubeconfig, {
              method: 'POST',
              path: '/apis/authentication.k8s.io/v1/selfsubjectreviews',
              body: {},
              token,
            })
            const review: JsonObject = JSON.parse(body)
            return status === 201 ? objectIn(review, 'status', 'userInfo') : { status }
          }),
        )
        const isSame = isDeepStrictEqual(ours, theirs) && stringIn(theirs, 'username') === (name ?? '')
        if (!isSame) differences.push({ claims, header, ours, theirs, said: real.lastWords() })
      }
    }
    deepEqual(differences, [], JSON.stringify(differences))
  })

  it('the same requests leave the same events', async () => {
    const requests = story((await providers[0]?.token({ jti: 'one' })) ?? '')
    await Promise.all(
      kubeconfigs.map(async (kubeconfig) => {
        for (const one of setUp) equal((await ask(kubeconfig, { ...one, method: 'POST' })).status, 201)
        // The real server learns of roles and namespaces by informers.
        await eventually(
          'the binding',
          async () => (await ask(kubeconfig, { ...requests[2], path: `${place}/configmaps/none` })).status === 404,
        )
        for (const [at, one] of requests.entries())
          await ask(kubeconfig, { ...one, headers: { ...one.headers, 'audit-id': `story-${at}` } })
      }),
    )
    const ofStory = (lines: string): readonly JsonObject[] =>
      lines
        .split('\n')
        .filter((line) => line.includes('"story-'))
        .map((line): JsonObject => JSON.parse(line))
    const ours = ofStory(await bench.shoal('audit', 'log', '--json', '--since', '1h'))
    const theirs = await eventually('its last event', () => {
      const events = ofStory(readFileSync(join(real.folder, log), 'utf8'))
      return events.some(({ auditID }) => auditID === `story-${requests.length - 1}`) ? events : undefined
    })
    ok(theirs.length > requests.length)
    const byRequest = (events: readonly JsonObject[]): object => ({
      ...Object.groupBy(events.map(comparable), (event) => stringIn(event, 'auditID')),
    })
    deepEqual(byRequest(ours), byRequest(theirs))
  })

  it('it does not start with the configurations that Shoal refuses, for the same reasons', async () => {
    // It names all mistakes of a file at once, and takes a while to start: so the authenticators come together in one
    // file.
    const isAlone = ([file, words]: (typeof wrongConfigurations)[number]): boolean =>
      objectsIn(file, 'jwt').length !== 1 || /^(unknown field|egress)/.test(words)
    const together = wrongConfigurations.filter((one) => !isAlone(one))
    const batch = { ...together[0]?.[0], jwt: together.flatMap(([file]) => objectsIn(file, 'jwt')) }
    const batches = [
      [batch, together.map(([, words], at) => words.replaceAll('jwt[0]', `jwt[${at}]`))] as const,
      ...wrongConfigurations.filter(isAlone).map(([file, words]) => [file, [words]] as const),
    ]
    const keys = join(real.folder, 'tokens.key')
    for (const [file, allWords] of batches) {
      writeFileSync(join(real.folder, 'wrong.json'), JSON.stringify(file))
      const { status, stderr } = await run(condaProgram('kube-apiserver'), [
        '--authentication-config',
        join(real.folder, 'wrong.json'),
        '--etcd-servers',
        `http://127.0.0.1:${await reservePort()}`,
        '--cert-dir',
        real.folder,
        '--bind-address',
        '127.0.0.1',
        '--secure-port',
        String(await reservePort()),
        '--advertise-address',
        '192.0.2.1',
        '--endpoint-reconciler-type',
        'none',
        '--service-account-key-file',
        keys,
        '--service-account-signing-key-file',
        keys,
        '--service-account-issuer',
        'https://kubernetes.default.svc',
      ])
      notEqual(status, 0)
      const said = stderr.replaceAll('\\"', '"')
      match(said, /command failed/)
      deepEqual(
        allWords.filter((words) => !said.includes(words)),
        [],
        said.slice(-2_000),
      )
    }
  })
})
