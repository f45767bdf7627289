// What the holder of a guest's certificate gets of the API: a table of requests to a running server, over HTTPS.
// Whatever belongs to others and is none of a guest's business has the word `hidden` in it, and no answer may have it,
// however it is asked for.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { request } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../node/base/logger.ts'
import type { KeyedCertificate } from '../../../node/identity/ca.ts'
import { createClient } from '../../../node/client/client.ts'
import { namespaces, networkPolicies, pods } from '../../../node/client/resource-types.ts'
import type { Transport } from '../../../node/client/types.ts'
import { Reclaimer } from '../../../node/kubelet/volumes/reclaimer.ts'
import { isolations } from '../../../node/network/policy/model.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { ApiFixture } from '../../support/api/api-fixture.ts'
import type { HttpAnswer } from '../../support/api/api-fixture.ts'
import { eventually } from '../../support/eventually.ts'
import { createObjects, podOn, volumeOn } from './guest-objects.ts'
import { ordinaryMachine } from '../../support/ordinary.ts'

const merge = 'application/merge-patch+json'
const jsonPatch = 'application/json-patch+json'
const table = 'application/json;as=Table;g=meta.k8s.io;v=v1'
const metadataOnly = (list: string): string => `application/json;as=PartialObjectMetadata${list};g=meta.k8s.io;v=v1`

/** The guest, for what runs on it. */
const ant = { name: 'system:node:ant', groups: ['system:nodes', 'system:authenticated'] }

describe('apiserver / guests', () => {
  let fixture: ApiFixture
  let admin: Transport
  let guest: KeyedCertificate
  let trusted: KeyedCertificate

  before(async () => {
    fixture = await ApiFixture.start()
    fixture.guests.add('ant')
    admin = fixture.transport()
    guest = await fixture.user('system:node:ant', ['system:nodes'])
    trusted = await fixture.user('system:node:cat', ['system:nodes'])
    await createObjects(admin)
  })

  after(() => fixture.stop())

  const ask = async (
    method: string,
    path: string,
    body?: unknown,
    type = merge,
    as = guest,
    accept = 'application/json',
  ): Promise<HttpAnswer> => {
    const answer = await fixture.http(method, path, {
      as,
      headers: { accept, ...(body === undefined ? {} : { 'content-type': type }) },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    })
    doesNotMatch(answer.text, /hidden/i, `${method} ${path}`)
    return answer
  }

  /** The status and the names of what was answered. */
  const brief = ({ status, text }: HttpAnswer): string => {
    const names = [
      ...new Set(
        [...text.matchAll(/"name":"((?:volume-)?(?:near|far|new|old|ant|bee|policy))"/g)].map(([, name]) => name),
      ),
    ].sort()
    return status === 200 ? `200 ${names.join(' ')}`.trim() : String(status)
  }

  const expect = async (rows: { readonly [request: string]: string }, as = guest): Promise<void> => {
    const answers = await Promise.all(
      Object.keys(rows).map(async (line) => {
        const [method = '', path = ''] = line.split(' ')
        return [line, brief(await ask(method, path, undefined, merge, as))] as const
      }),
    )
    deepEqual(Object.fromEntries(answers), rows)
  }

  const [core, inDefault] = ['/api/v1', '/api/v1/namespaces/default']
  const watch = 'watch=true&timeoutSeconds=1'

  it('reads what the network of a machine needs, and of the rest only what its Pods refer to', async () => {
    await expect({
      [`GET ${core}/nodes`]: '200 ant bee',
      [`GET ${core}/nodes?${watch}`]: '200 ant bee',
      [`GET ${core}/nodes/ant`]: '200 ant',
      [`GET ${core}/nodes/bee`]: '403',
      [`GET ${core}/services`]: '200',
      [`GET ${core}/namespaces`]: '200',
      [`GET ${core}/namespaces?${watch}`]: '200',
      [`GET ${core}/namespaces/default`]: '403',
      'GET /apis/discovery.k8s.io/v1/endpointslices': '200',
      [`GET /apis/discovery.k8s.io/v1/endpointslices?${watch}`]: '200',
      'GET /apis/networking.k8s.io/v1/networkpolicies': '200 policy',
      [`GET /apis/networking.k8s.io/v1/networkpolicies?${watch}`]: '200 policy',
      'GET /apis/networking.k8s.io/v1/ingresses': '403',
      'GET /apis/node.k8s.io/v1/runtimeclasses': '200',
      'GET /apis/apps/v1/deployments': '403',
      'GET /apis/storage.k8s.io/v1/csinodes': '403',
      [`GET ${core}/secrets`]: '403',
      [`GET ${inDefault}/secrets`]: '403',
      [`GET ${inDefault}/secrets/near`]: '200 near',
      [`GET ${inDefault}/secrets/none`]: '403',
      [`GET ${core}/configmaps`]: '403',
      [`GET ${inDefault}/configmaps/near`]: '200 near',
      [`GET ${core}/events`]: '403',
      [`GET ${core}/serviceaccounts`]: '403',
      [`GET ${core}/persistentvolumeclaims`]: '403',
      'GET /apis/metrics.k8s.io/v1beta1/pods': '403',
      'GET /apis/rbac.authorization.k8s.io/v1/clusterroles': '403',
      'GET /metrics': '403',
      'GET /shoal/peers': '403',
    })
    const secret = await fixture.http('GET', `${inDefault}/secrets/hidden`, { as: guest })
    equal(secret.status, 403)
    doesNotMatch(secret.text, new RegExp(Buffer.from('hidden').toString('base64')))
  })

  it('other machines get none of that by their certificates', async () => {
    await expect(
      {
        [`GET ${core}/nodes`]: '403',
        [`GET ${core}/namespaces`]: '403',
        [`GET ${core}/pods`]: '403',
        [`GET ${core}/pods?${watch}`]: '403',
        [`GET ${core}/persistentvolumes`]: '403',
        [`GET ${core}/persistentvolumes?${watch}`]: '403',
        'GET /apis/discovery.k8s.io/v1/endpointslices': '403',
        'GET /apis/networking.k8s.io/v1/networkpolicies': '403',
        [`GET ${core}/services`]: '200',
        [`GET ${core}/pods?fieldSelector=spec.nodeName%3Dcat`]: '200',
      },
      trusted,
    )
    equal((await ask('PATCH', `${core}/persistentvolumes/volume-near`, {}, merge, trusted)).status, 403)
  })

  it('Pods: its own whole, of others an outline', async () => {
    const initial = `${watch}&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true`
    const own = 'fieldSelector=spec.nodeName%3Dant'
    await expect({
      [`GET ${core}/pods`]: '200 far near new',
      [`GET ${inDefault}/pods`]: '200 far near new',
      [`GET ${core}/pods?${watch}`]: '200 far near new',
      [`GET ${core}/watch/pods?timeoutSeconds=1`]: '200 far near new',
      [`GET ${core}/pods?${initial}`]: '200 far near new',
      [`GET ${core}/pods?${own}`]: '200 near',
      [`GET ${core}/pods?${own}&${watch}`]: '200 near',
      [`GET ${core}/pods?labelSelector=app%3Dfar`]: '200 far',
      [`GET ${core}/pods?limit=1`]: '200 far',
      [`GET ${core}/pods?resourceVersion=0`]: '200 far near new',
      [`GET ${inDefault}/pods/near`]: '200 near',
      [`GET ${inDefault}/pods/far`]: '403',
      [`GET ${inDefault}/pods/new`]: '403',
      [`GET ${inDefault}/pods/far/log`]: '403',
      [`GET ${inDefault}/pods/far/status`]: '403',
      [`GET ${inDefault}/pods?fieldSelector=metadata.name%3Dfar`]: '200 far',
      [`GET ${core}/watch/namespaces/default/pods/far?timeoutSeconds=1`]: '200 far',
    })
    const list: {
      readonly items: readonly {
        readonly metadata: JsonObject
        readonly spec: JsonObject
        readonly status: JsonObject
      }[]
    } = JSON.parse((await ask('GET', `${core}/pods`)).text)
    const [far, near] = list.items
    const { uid, resourceVersion, ...metadata } = far?.metadata ?? {}
    ok(typeof uid === 'string' && typeof resourceVersion === 'string')
    deepEqual(
      { ...far, metadata },
      {
        metadata: { name: 'far', namespace: 'default', labels: { app: 'far' } },
        spec: {
          nodeName: 'bee',
          initContainers: [{ name: 'side', ports: [{ name: 'side', containerPort: 81, protocol: 'TCP' }] }],
          containers: [{ name: 'main', ports: [{ name: 'web', containerPort: 80, protocol: 'TCP' }] }],
        },
        status: { phase: 'Running', podIP: '10.244.1.2', podIPs: [{ ip: '10.244.1.2' }] },
      },
    )
    deepEqual({ kind: 'Pod', apiVersion: 'v1', ...near }, JSON.parse((await ask('GET', `${inDefault}/pods/near`)).text))
    const forms = [
      table,
      metadataOnly('List'),
      metadataOnly(''),
      'application/yaml',
      'application/vnd.kubernetes.protobuf, application/json',
    ]
    const queries = ['', '?includeObject=Object', `?${watch}`, `?includeObject=Object&${watch}`]
    const answers = await Promise.all(
      forms.flatMap((accept) =>
        queries.map((query) => ask('GET', `${core}/pods${query}`, undefined, merge, guest, accept)),
      ),
    )
    // Metadata of one object is no form of a list.
    deepEqual(
      answers.map(({ text }) => text.includes('far')),
      forms.flatMap((form) => queries.map((query) => form !== metadataOnly('') || query.includes('watch'))),
    )
  })

  it('a selector finds nothing out about fields that are not shown', async () => {
    await expect(
      Object.fromEntries(
        ['spec.schedulerName%3Dhidden', 'spec.restartPolicy%3DNever', 'spec.serviceAccountName%3Ddefault'].flatMap(
          (selector) => [
            [
              `GET ${core}/pods?fieldSelector=${selector}`,
              selector.startsWith('spec.schedulerName') ? '200' : '200 near',
            ],
            [
              `GET ${core}/pods?fieldSelector=${selector}&${watch}`,
              selector.startsWith('spec.schedulerName') ? '200' : '200 near',
            ],
          ],
        ),
      ),
    )
  })

  it('writes in Pods of others are refused, and tell nothing of them', async () => {
    const status = `${inDefault}/pods/far/status`
    const copy = [{ op: 'copy', from: '/spec/containers/0/env/0/value', path: '/metadata/name' }]
    const probe = (value: string): unknown => [{ op: 'test', path: '/spec/containers/0/env/0/value', value }]
    const answers = [
      await ask('PATCH', status, {}),
      await ask('PATCH', status, { status: { phase: 'Failed' } }),
      await ask('PATCH', status, {}, 'application/strategic-merge-patch+json'),
      await ask('PATCH', `${status}?dryRun=All`, {}),
      await ask('DELETE', `${inDefault}/pods/far`),
      await ask('DELETE', `${inDefault}/pods/far?dryRun=All`),
      await ask('PATCH', `${inDefault}/pods/far`, {}),
    ]
    deepEqual(
      answers.map((answer) => answer.status),
      answers.map(() => 403),
    )
    // A patch may copy a value to where the refusal names it, or try out what it is.
    ok((await ask('PATCH', status, copy, jsonPatch)).status >= 400)
    const [right, wrong] = [
      await fixture.http('PATCH', status, {
        as: guest,
        headers: { 'content-type': jsonPatch },
        body: JSON.stringify(probe('hidden')),
      }),
      await ask('PATCH', status, probe('other'), jsonPatch),
    ]
    deepEqual([right.status, right.text.replaceAll('hidden', 'other')], [wrong.status, wrong.text])
    const own = await ask('PATCH', `${inDefault}/pods/near/status`, { status: { message: 'well' } })
    equal(own.status, 200)
    match(own.text, /"message":"well"/)
  })

  it('a watch tells what changes in the outline, and nothing of other changes', async () => {
    const events: string[] = []
    const sent = request({
      host: '127.0.0.1',
      port: fixture.server.port,
      path: `${core}/pods?watch=true&resourceVersion=${fixture.agreed.store.revision()}`,
      ca: fixture.authority.certificate,
      cert: guest.certificate,
      key: guest.privateKey,
      agent: false,
    })
    let text = ''
    const seen = new Promise<void>((resolve) => {
      sent.on('response', (answer) =>
        answer
          .on('error', () => undefined)
          .on('data', (chunk: Buffer) => {
            text += chunk.toString()
            if (text.includes('DELETED')) resolve()
          }),
      )
    })
    await new Promise((resolve) => sent.on('response', resolve).end())
    const patch = (name: string, body: JsonObject, part = ''): Promise<unknown> =>
      admin.send({ method: 'PATCH', path: `${inDefault}/pods/${name}${part}`, contentType: merge, body })
    await admin.send({ method: 'POST', path: `${inDefault}/pods`, body: podOn('bee', 'late', 'hidden') })
    await patch('late', { metadata: { annotations: { note: 'hidden, too' } } })
    await patch('late', { status: { message: 'hidden as well' } }, '/status')
    await patch('late', { metadata: { labels: { app: 'later' }, finalizers: null } })
    await patch('near', { metadata: { annotations: { note: 'changed' } } })
    await admin.send({ method: 'DELETE', path: `${inDefault}/pods/late`, query: { gracePeriodSeconds: '0' } })
    await seen
    sent.destroy()
    doesNotMatch(text, /hidden/)
    for (const line of text.trim().split('\n')) {
      const {
        type,
        object,
      }: {
        readonly type: string
        readonly object: { readonly metadata: { readonly name: string; readonly labels: { readonly app: string } } }
      } = JSON.parse(line)
      events.push(`${type} ${object.metadata.name} ${object.metadata.labels.app}`)
    }
    deepEqual(events, ['ADDED late late', 'MODIFIED late later', 'MODIFIED near near', 'DELETED late later'])
  })

  it('volumes: those that lie on it, of which it lets go when their folder is gone', async () => {
    const volumes = `${core}/persistentvolumes`
    await expect({
      [`GET ${volumes}`]: '200 volume-near volume-old',
      [`GET ${volumes}?${watch}`]: '200 volume-near volume-old',
      [`GET ${volumes}?limit=1`]: '200 volume-near',
      [`GET ${volumes}?fieldSelector=metadata.name%3Dvolume-far`]: '200',
      [`GET ${volumes}/volume-far`]: '403',
      [`DELETE ${volumes}/volume-near`]: '403',
      [`DELETE ${volumes}/volume-far`]: '403',
    })
    equal(JSON.parse((await ask('GET', `${volumes}?limit=1`)).text).metadata.remainingItemCount, 1)
    const left = ['example.com/other', 'kubernetes.io/pv-protection']
    const without = { metadata: { finalizers: left } }
    const patches: readonly (readonly [string, unknown, number])[] = [
      ['volume-far', without, 404],
      ['volume-far', {}, 404],
      ['none', without, 404],
      ['volume-near', without, 403],
      ['volume-near', {}, 403],
      ['volume-old', {}, 403],
      ['volume-old', { metadata: { finalizers: null } }, 403],
      ['volume-old', { metadata: { finalizers: ['shoal.dev/local-path'] } }, 403],
      ['volume-old', { metadata: { ...without.metadata, labels: { a: 'b' } } }, 403],
      ['volume-old', { ...without, spec: { persistentVolumeReclaimPolicy: 'Retain' } }, 403],
      ['volume-old/status', { status: { phase: 'Failed' } }, 403],
      ['volume-old', without, 200],
    ]
    const answers: unknown[] = []
    for (const [name, body] of patches)
      answers.push([name, body, (await ask('PATCH', `${volumes}/${name}`, body)).status])
    deepEqual(answers, patches)
    deepEqual(
      ((await admin.send({ method: 'GET', path: `${volumes}/volume-old` })) as { readonly metadata: JsonObject })
        .metadata['finalizers'],
      left,
    )
  })

  it('volumes: says that a copy is complete, and no more', async () => {
    const own = { 'shoal.dev/copy-of': 'volume-near' }
    await admin.send({
      method: 'POST',
      path: `${core}/persistentvolumes`,
      body: { ...volumeOn('ant', 'volume-copy', 'near'), metadata: { name: 'volume-copy', annotations: own } },
    })
    const patches: readonly (readonly [JsonObject, number])[] = [
      [{ 'shoal.dev/copied-at': 'now', note: 'more' }, 403],
      [{ 'shoal.dev/copy-of': 'volume-far' }, 403],
      [{ 'shoal.dev/copied-at': 'now' }, 200],
      [{ 'shoal.dev/copied-at': 'later' }, 403],
    ]
    const answers: unknown[] = []
    for (const [annotations] of patches)
      answers.push([
        annotations,
        (await ask('PATCH', `${core}/persistentvolumes/volume-copy`, { metadata: { annotations } })).status,
      ])
    deepEqual(answers, patches)
  })

  it('its kubelet removes the folder of a deleted volume and lets go of that, as it does on other machines', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-guest-'))
    mkdirSync(join(folder, 'volume-own'))
    const transport = fixture.server.transport(ant)
    const reclaimer = new Reclaimer(
      {
        undoReach: ordinaryMachine.undoReach,
        transport,
        clock: systemClock(),
        logger: silentLogger,
        recorder: { event: () => undefined },
        ready: { list: () => [] },
      },
      { nodeName: 'ant', volumesDirectory: folder },
    )
    try {
      await reclaimer.start()
      const volume = volumeOn('ant', 'volume-own', 'near')
      await admin.send({
        method: 'POST',
        path: `${core}/persistentvolumes`,
        body: {
          ...volume,
          metadata: {
            name: 'volume-own',
            annotations: { 'pv.kubernetes.io/provisioned-by': 'shoal.dev/local-path' },
            finalizers: ['shoal.dev/local-path'],
          },
        },
      })
      await admin.send({ method: 'DELETE', path: `${core}/persistentvolumes/volume-own` })
      // The controller, which is not here, takes the other one.
      const finalizers = async (): Promise<string> =>
        (
          (await admin.send({ method: 'GET', path: `${core}/persistentvolumes/volume-own` })) as {
            readonly metadata: { readonly finalizers: readonly string[] }
          }
        ).metadata.finalizers.join()
      await eventually(
        'the kubelet lets go of the volume',
        async () => (await finalizers()) === 'kubernetes.io/pv-protection',
      )
      equal(existsSync(join(folder, 'volume-own')), false)
    } finally {
      await reclaimer.stop()
      rmSync(folder, { recursive: true, force: true })
    }
  })

  it('its Node says that it is a guest, whatever the machine says', async () => {
    const labelled = async (
      method: string,
      path: string,
      labels: JsonObject,
      as: KeyedCertificate,
    ): Promise<unknown> => {
      const body = method === 'POST' ? { metadata: { name: 'cat', labels } } : { metadata: { labels } }
      const { text } = await ask(
        method,
        `${core}/nodes${path}`,
        body,
        method === 'POST' ? 'application/json' : merge,
        as,
      )
      return JSON.parse(text).metadata.labels?.['shoal.dev/guest']
    }
    const label = (value: string | null): JsonObject => ({ 'shoal.dev/guest': value, other: 'x' })
    deepEqual(
      [
        await labelled('PATCH', '/ant', {}, guest),
        await labelled('PATCH', '/ant', label(null), guest),
        await labelled('PATCH', '/ant/status', label('false'), guest),
        await labelled('POST', '', label('true'), trusted),
        await labelled('PATCH', '/cat', label('true'), trusted),
      ],
      ['true', 'true', 'true', undefined, undefined],
    )
    fixture.guests.add('cat')
    equal(await labelled('PATCH', '/cat/status', {}, trusted), 'true')
    fixture.guests.delete('cat')
    equal(await labelled('PATCH', '/cat/status', {}, trusted), undefined)
  })

  it('its network makes of the outline what it makes of whole Pods', async () => {
    const inForce = async (transport: Transport): Promise<unknown> => {
      const client = createClient(transport)
      const [policies, all, spaces] = [
        await client.resource(networkPolicies).list(),
        await client.resource(pods).list(),
        await client.resource(namespaces).list(),
      ]
      return isolations({
        policies: policies.items,
        pods: all.items,
        namespace: (name) => spaces.items.find(({ metadata }) => metadata.name === name),
        self: 'ant',
        early: new Map(),
      })
    }
    const whole = await inForce(admin)
    match(JSON.stringify(whole), /10\.244\.1\.2.*"first":80/)
    deepEqual(await inForce(fixture.server.transport(ant)), whole)
  })
})
