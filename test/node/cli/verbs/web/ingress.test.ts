// What people are told of their Ingresses, against a real API: the warnings of a write, `shoal ingress`, and
// `shoal upgrade`.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { ApiFixture, type HttpAnswer } from '../../../../support/api/api-fixture.ts'
import { TestCommand } from '../../../../support/cli/command.ts'
import { ingressOf, type Rule } from '../../../../support/ingress/ingress-site.ts'

const root = '/apis/networking.k8s.io/v1'

describe('cli / verbs / web / ingress', function () {
  this.timeout(30_000)
  let api: ApiFixture
  let command: TestCommand
  const file = (name: string, content: string): string => {
    writeFileSync(join(command.directory, name), content)
    return join(command.directory, name)
  }
  const ingress = (...words: readonly string[]) =>
    command.run('ingress', ...words, '--kubeconfig', file('kubeconfig', api.kubeconfig(api.admin)))
  const warningsOf = ({ headers }: HttpAnswer): string => String(headers['warning'] ?? '')
  const annotateClass = (annotations: object): Promise<HttpAnswer> =>
    api.http('PATCH', `${root}/ingressclasses/shoal`, {
      body: JSON.stringify({ metadata: { annotations } }),
      headers: { 'content-type': 'application/merge-patch+json' },
    })
  async function create(
    name: string,
    annotations: { readonly [name: string]: string },
    rule: Rule = {},
  ): Promise<string> {
    const { metadata, spec } = ingressOf(annotations, { host: `${name}.test`, ...rule })
    const body = JSON.stringify({
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata: { name, annotations: metadata.annotations },
      spec,
    })
    const answer = await api.http('POST', `${root}/namespaces/default/ingresses`, {
      body,
      headers: { 'content-type': 'application/json' },
    })
    equal(answer.status, 201, answer.text)
    return warningsOf(answer)
  }

  before(async () => {
    api = await ApiFixture.start()
    command = new TestCommand()
  })
  after(() => Promise.all([api.stop(), command.end()]))

  it('refuses an invalid site option', async () => {
    const answer = await annotateClass({ 'shoal.dev/hsts': 'max-age=1\r\nSet-Cookie: a' })
    equal(answer.status, 422)
  })

  it('shows traffic and the access log only to those with rights in the namespace', async () => {
    const post = (resource: string, fields: object): Promise<HttpAnswer> =>
      api.http('POST', `/apis/rbac.authorization.k8s.io/v1/namespaces/default/${resource}`, {
        body: JSON.stringify({ metadata: { name: 'logs' }, ...fields }),
      })
    const oneIngress = { apiGroups: ['*'], resources: ['ingresses'], verbs: ['list'], resourceNames: ['a'] }
    await post('roles', { rules: [{ apiGroups: [''], resources: ['pods/log'], verbs: ['get'] }, oneIngress] })
    await post('rolebindings', { roleRef: { kind: 'Role', name: 'logs' }, subjects: [{ kind: 'User', name: 'ann' }] })
    for (const [path, code] of Object.entries({
      'access-log?namespace=default': 200,
      'access-log?namespace=default&tail=1001': 400,
      'access-log?namespace=kube-system': 403,
      'access-log': 403,
      'traffic?namespace=default': 403,
      'traffic?namespace=default&fieldSelector=metadata.name=a': 400,
    })) {
      equal(
        (await api.http('GET', `/shoal/ingress/${path}`, { headers: { 'impersonate-user': 'ann' } })).status,
        code,
        path,
      )
    }
  })

  it('a write warns of what closes and of what has no effect, also for a class that nobody serves', async () => {
    match(
      await create('admin', { 'auth-type': 'basic', 'auth-secret': 'admins' }),
      /Secret admins, which does not exist.*503/,
    )
    match(
      await create('tuned', { 'proxy-buffer-size': '8k' }),
      /proxy-buffer-size is not supported\. The Ingress is served without it/,
    )
    match(
      await create('ahead', { 'use-regex': 'true' }, { path: '/€/(?!x)', pathType: 'ImplementationSpecific' }),
      /no regular expression of RE2/,
    )
    equal(await create('fine', { 'rewrite-target': '/x' }), '')
    match(await create('old', { 'server-snippet': 'x' }, { className: 'nginx' }), /--also-serve nginx.*server-snippet/)
  })

  it('names them, and what taking over a class would close', async () => {
    const now = (await ingress()).out.join('\n')
    match(now, /Ingress default\/admin \(admin\.test\)\n {2}The annotation .*auth-secret/)
    match(now, /Ingresses: 4, with routes that answer 503: 2\.$/)
    match(
      (await ingress('--also-serve', 'nginx', '--dry-run')).out.join('\n'),
      /default\/old[^]*503: 3\. Nothing was changed\.$/,
    )
    doesNotMatch((await ingress()).out.join('\n'), /default\/old/)
    await ingress('--also-serve', 'nginx')
    match((await ingress()).out.join('\n'), /also serves +nginx[^]*default\/old/)
  })

  it('sets trusted proxies, and neither it nor the API takes what cannot be read', async () => {
    deepEqual(
      [(await ingress('--proxy-protocol', 'on')).status, (await ingress('--trusted-proxies', 'lb.test')).status],
      [2, 2],
    )
    equal((await annotateClass({ 'shoal.dev/trusted-proxies': '10.0.0.0/33' })).status, 422)
    match(
      (await ingress('--trusted-proxies', '10.0.0.0/8', '--proxy-protocol', 'on')).out.join('\n'),
      /10\.0\.0\.0\/8\nPROXY protocol +on/,
    )
    match(
      (await ingress('--trusted-proxies', 'none', '--proxy-protocol', 'off')).out.join('\n'),
      /none\nPROXY protocol +off/,
    )
    match(
      warningsOf(await annotateClass({ 'nginx.ingress.kubernetes.io/proxy-buffering': 'on' })),
      /For every Ingress of this class/,
    )
  })

  it('an upgrade names closed routes before it sends anything', async () => {
    await command.serve({
      'GET /kubeconfig': () => Promise.resolve(api.kubeconfig(api.admin)),
      'GET /upgrade/may': () => Promise.resolve({}),
      'POST /upgrade': async ({ stream }) => ({ version: await text(stream), machines: 0 }),
    })
    const { out, err } = await command.ask('upgrade', file('shoal.tar.gz', '2.0.0'))
    deepEqual(err, [])
    match(out[0] ?? '', /^These routes answer 503 in this version:\nIngress default\/admin/)
    doesNotMatch(out.join('\n'), /tuned/)
  })
})
