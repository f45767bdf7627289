// `shoal audit` with an API server: what is recorded, that no Secret is, and how the logs of several peers are read.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { nodesGroup } from '../../../../node/identity/users.ts'
import { numberIn, objectIn, stringIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { eventually } from '../../../support/eventually.ts'
import { reservePort } from '../../../support/network/ports.ts'
import { TeamBench } from '../../../support/identity/team.ts'

const policyOf = (...rules: readonly JsonObject[]): JsonObject => ({
  apiVersion: 'audit.k8s.io/v1',
  kind: 'Policy',
  rules,
})
const everything = policyOf({ level: 'None', nonResourceURLs: ['/shoal/audit*', '/api'] }, { level: 'RequestResponse' })
const place = '/api/v1/namespaces/default'

describe('cli / team / audit', () => {
  let bench: TeamBench

  before(async () => {
    bench = await TeamBench.start()
  })
  after(() => bench.stop())

  async function events(...flags: readonly string[]): Promise<readonly JsonObject[]> {
    const lines = (await bench.shoal('audit', 'log', '--json', ...flags)).split('\n').filter((line) => line !== '')
    return lines.map((line): JsonObject => JSON.parse(line))
  }

  it('is off at first, and leaves no trace then', async () => {
    equal((await bench.api.http('GET', `${place}/pods`)).headers['audit-id'], undefined)
    match(await bench.refusal('audit', 'policy'), /no audit policy/)
    equal(existsSync(join(bench.api.directory, 'audit')), false)
    match(await bench.refusal('audit', 'setup', bench.file(policyOf({ level: 'All' }))), /Unsupported value: "All"/)
    match(await bench.refusal('audit', 'setup', '--megabytes', '0'), /from 4 to 10000/)
  })

  it('the usual policy has who changed what, under the Audit-ID that the client was told', async () => {
    await bench.shoal('audit', 'setup')
    const { headers } = await bench.send('POST', `${place}/configmaps`, {
      metadata: { name: 'greeting' },
      data: { text: 'hello' },
    })
    await bench.ask('wrong', `${place}/secrets`)
    const [event, ...more] = await events('--id', String(headers['audit-id']))
    deepEqual(
      [event?.['stage'], objectIn(event, 'requestObject', 'data'), more],
      ['ResponseComplete', { text: 'hello' }, []],
    )
    match(
      await bench.shoal('audit', 'log', '--verb', 'create', '-n', 'default'),
      /^TIME.*\n\S+Z +test +kubernetes-admin +create +201 +configmaps\/greeting in default$/,
    )
    match(
      await bench.shoal('audit', 'log', '--failed', '--since', '1h'),
      /^TIME.*\n\S+ +test +- +list +401 +secrets in default$/,
    )
    deepEqual(await events('--until', '1h'), [])
  })

  it("records watches, upgraded connections, impersonation and the daemon's own requests", async () => {
    await bench.shoal('audit', 'setup', bench.file(everything))
    const { socket } = await bench.api.upgrade(`${place}/services?watch=true`, 'websocket', {
      'sec-websocket-key': 'dGhlIHNhbXBsZSBub25jZQ==',
      'sec-websocket-version': '13',
    })
    socket.destroy()
    const stages = async (): Promise<string> =>
      (await events('--resource', 'services'))
        .map((one) => `${stringIn(one, 'stage')} ${numberIn(one, 'responseStatus', 'code') ?? '-'}`)
        .join()
    await eventually(
      'the end of the watch',
      async () => (await stages()) === 'RequestReceived -,ResponseStarted 101,ResponseComplete 101',
    )
    await bench.api.http('GET', `${place}/pods`, { headers: { 'impersonate-user': 'ann\u00ad' } })
    match(
      await bench.shoal('audit', 'log', '--tail', '1'),
      /kubernetes-admin as ann\\u\{ad\} +list +403 +pods in default$/,
    )
    await bench.api.transport().send({ method: 'DELETE', path: `${place}/configmaps/greeting` })
    const [deleted] = await events('--tail', '1')
    deepEqual(
      [deleted?.['verb'], deleted?.['sourceIPs'], stringIn(deleted, 'annotations', 'authorization.k8s.io/decision')],
      ['delete', undefined, 'allow'],
    )
  })

  it("never has a Secret's data or a token, whatever the policy says", async () => {
    const hidden = 'hunter2-hunter2'
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'door' }, stringData: { word: hidden } }
    const applied = { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify(secret) }
    const admission = '/apis/admissionregistration.k8s.io/v1'
    const matchConstraints = {
      resourceRules: [{ apiGroups: [''], apiVersions: ['v1'], resources: ['secrets'], operations: ['DELETE'] }],
    }
    const quoting = {
      validations: [{ expression: 'false', messageExpression: 'string(oldObject.data.word)' }],
      auditAnnotations: [{ key: 'word', valueExpression: 'string(oldObject.data.word)' }],
    }
    for (const name of ['quoting', 'authorization.k8s.io']) {
      await bench.send('POST', `${admission}/validatingadmissionpolicies`, {
        metadata: { name },
        spec: { matchConstraints, ...quoting },
      })
      await bench.send('POST', `${admission}/validatingadmissionpolicybindings`, {
        metadata: { name },
        spec: { policyName: name, validationActions: ['Deny', 'Audit'] },
      })
    }
    await bench.send('POST', `${place}/secrets`, { ...secret, metadata: { name: 'door', annotations: applied } })
    await bench.send('POST', `${place}/configmaps`, secret)
    await bench.send('POST', `${place}/configmaps`, { metadata: { name: 'copy', annotations: applied } })
    await bench.send('POST', `${place}/configmaps`, { kind: 'SecretList', items: [{ stringData: secret.stringData }] })
    const annotating = JSON.stringify([
      { op: 'add', path: '/metadata/annotations/original', value: JSON.stringify(secret) },
    ])
    await bench.api.http('PATCH', `${place}/configmaps/copy`, {
      headers: { 'content-type': 'application/json-patch+json' },
      body: annotating,
    })
    await bench.send('PUT', `${place}/secrets/door`, { ...secret, data: { word: `!${hidden}` } })
    const patches = {
      'merge-patch+json': secret,
      'json-patch+json': [{ op: hidden, path: `/data/${hidden}`, value: hidden }],
      'apply-patch+yaml': secret,
    }
    for (const [type, patch] of Object.entries(patches)) {
      await bench.api.http('PATCH', `${place}/secrets/door?fieldManager=test`, {
        headers: { 'content-type': `application/${type}` },
        body: JSON.stringify(patch),
      })
    }
    for (const path of [`${place}/secrets/door`, '/api/v1/secrets', `${place}/configmaps`])
      await bench.api.http('GET', path)
    ok((await bench.api.http('DELETE', `${place}/secrets/door`)).text.includes(btoa(hidden)))
    const issued: JsonObject = JSON.parse((await bench.send('POST', `${place}/serviceaccounts/default/token`, {})).text)
    await bench.send('POST', '/apis/authentication.k8s.io/v1/tokenreviews', {
      spec: { token: stringIn(issued, 'status', 'token') },
    })
    const [, personal = ''] = /token: (\S+)/.exec(await bench.shoal('user', 'add', 'ann', '--role', 'view')) ?? []
    await bench.whoIs(personal)
    ok((await events('--resource', 'secrets', '--name', 'door')).length >= 13)
    const folder = join(bench.api.directory, 'audit')
    const onDisk = readdirSync(folder)
      .map((name) => readFileSync(join(folder, name), 'utf8'))
      .join('')
    for (const word of [hidden, btoa(hidden), stringIn(issued, 'status', 'token'), personal])
      ok(!onDisk.includes(word), word)
  })

  it('merges the logs of all peers by time, and names those that do not answer', async () => {
    const other = await ApiFixture.start(undefined, undefined, undefined, undefined, 'other')
    const { certificate, privateKey } = await other.user('system:node:test', [nodesGroup])
    const endpoint = {
      host: '127.0.0.1',
      port: other.server.port,
      serverName: 'localhost',
      ca: other.authority.certificate,
      certificate,
      privateKey,
    }
    try {
      equal((await other.http('GET', '/shoal/audit/other', { as: { certificate, privateKey } })).status, 403)
      other.otherPeers.set('test', undefined)
      bench.api.otherPeers.set('other', endpoint).set('gone', { ...endpoint, port: await reservePort() })
      const data = { 'policy.yaml': JSON.stringify({ ...everything, omitStages: ['RequestReceived'] }) }
      await other.transport().send({
        method: 'POST',
        path: '/api/v1/namespaces/kube-system/configmaps',
        body: { metadata: { name: 'shoal-audit' }, data },
      })
      await bench.shoal('audit', 'setup', bench.file(data['policy.yaml']))
      for (const [at, api] of [bench.api, other, other, bench.api, other].entries())
        await api.http('GET', `${place}/limitranges/l${at}`)
      for (const [flags, names] of [
        [['--since', '1h'], 'test l0,other l1,other l2,test l3,other l4'],
        [['--tail', '3'], 'other l2,test l3,other l4'],
      ] as const) {
        const { status, out, err } = await bench.run(['audit', 'log', '--resource', 'limitranges', ...flags])
        equal(
          out
            .slice(1)
            .map((line) => line.replace(/^\S+ +(\w+).*\/(l\d).*/, '$1 $2'))
            .join(),
          names,
        )
        deepEqual([status, err.map((line) => line.split(',')[0])], [1, ['gone did not answer']])
      }
    } finally {
      bench.api.otherPeers.clear()
      await other.stop()
    }
  })

  it('names the followers whose events it does not show', async () => {
    bench.api.formerPeers = ['shop']
    const { status, err } = await bench.run(['audit', 'log'])
    bench.api.formerPeers = []
    deepEqual([status, err.map((line) => line.split('.')[0])], [0, ['shop held the state earlier']])
  })

  it('is read only by who may, and can be read after it was switched off', async () => {
    equal((await bench.api.http('GET', '/shoal/audit/test', { as: await bench.api.user('eve', []) })).status, 403)
    await bench.shoal('audit', 'off')
    await bench.api.http('GET', `${place}/pods/afterwards`)
    const shown = await bench.shoal('audit', 'log', '--tail', '1')
    match(shown, /delete +200 +configmaps\/shoal-audit in kube-system/)
    doesNotMatch(shown, /afterwards/)
  })
})
