// What a deployment and `shoal grant` store as a project's fixed `allow`, and what they say of it.
import { deepEqual, doesNotMatch, equal, match, rejects, throws } from 'node:assert/strict'
import { allowWordsOf, changeAllow, checkAllowWords, fixAllow } from '../../../../node/cli/deploying/fixed-allow.ts'
import { badArgument } from '../../../../node/cli/errors.ts'
import { createClient } from '../../../../node/client/client.ts'
import { ApiError } from '../../../../node/client/errors.ts'
import type { ApiRequest } from '../../../../node/client/types.ts'
import type { Namespace } from '../../../../node/objects/generated/core-v1.ts'
import { fixedAllowAnnotation, grantsAnnotation } from '../../../../node/objects/team/grants.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { TestCommand } from '../../../support/cli/command.ts'

const office = '192.0.2.0/24'
const path = '/api/v1/namespaces/shop'
const refusal = (code: number, message: string): ApiError =>
  new ApiError({ kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure', reason: 'Other', code, message })

/** Answers the dry run with which the command finds out whether all nodes enforce the lines. */
class CheckingApi extends FakeApi {
  refusal: Error | undefined = refusal(400, `${fixedAllowAnnotation}: "?"`)

  override send(request: ApiRequest): Promise<unknown> {
    const error = request.query?.['dryRun'] === undefined ? undefined : this.refusal
    return error === undefined ? super.send(request) : Promise.reject(error)
  }
}

describe('cli / deploying / fixed allow', () => {
  let api: CheckingApi
  let command: TestCommand
  let said: string[]
  const context = () => ({ ...command.context, err: (line: string) => void said.push(line) })
  const namespace = (): Namespace => required(api.get(path), 'the Namespace')
  const fixed = (): string => allowWordsOf(namespace()).join(' ').replaceAll('allow=', '')
  const fix = (project = 'shop') => fixAllow(context(), createClient(api), project)
  const grant = (words: string, revokes = false) =>
    changeAllow(context(), createClient(api), 'shop', words.split(' '), revokes)

  function publish(port: number, ...loadBalancerSourceRanges: string[]): void {
    const spec = { type: 'LoadBalancer', allocateLoadBalancerNodePorts: false, ports: [{ port }] }
    api.put(`${path}/services`, { metadata: { name: `p${port}` }, spec: { ...spec, loadBalancerSourceRanges } })
  }

  beforeEach(() => {
    api = new CheckingApi()
    command = new TestCommand()
    said = []
    api.put('/api/v1/namespaces', { metadata: { name: 'shop', annotations: { [grantsAnnotation]: '' } } })
  })
  afterEach(() => command.end())

  it('fixes what a confined project admits once, without the ports of its Pods', async () => {
    publish(5432, office)
    const containers = [{ name: 'old', ports: [{ containerPort: 80, hostPort: 81 }] }]
    api.put(`${path}/pods`, { metadata: { name: 'old' }, spec: { containers } })
    await fix()
    await fix()
    deepEqual([fixed(), said], [`5432=${office}`, [`The users of shop cannot widen its allow: 5432=${office}`]])
  })

  it('leaves a project alone that is not confined, or not there', async () => {
    publish(5432, office)
    api.change(path, ({ metadata }: Namespace) => ({ metadata: { ...metadata, annotations: {} } }))
    await fix()
    await fix('other')
    deepEqual(api.writes, [])
  })

  it('leaves the other entrances open with the first limit, and adds none later', async () => {
    publish(80)
    await grant('port=81')
    deepEqual(api.writes, [])
    await grant('allow=5432=site')
    equal(fixed(), '5432=site 80=all')
    match(said.join(), /open to all: 80$/)
    publish(82)
    await grant('port=83 port=5432')
    equal(fixed(), '5432=site 80=all 83=all')
  })

  it('fixes nothing for a grant that names no limit', async () => {
    publish(5432, office)
    await grant('port=81')
    equal(fixed(), '')
  })

  it('revokes only the lines that are named', async () => {
    await grant('allow=1=site allow=2=site')
    await grant('allow=1=site port=3', true)
    equal(fixed(), '2=site')
    await grant('allow=2=site', true)
    equal(namespace().metadata.annotations?.[fixedAllowAnnotation], undefined)
    equal(said.at(-1), 'shop has no fixed allow any more.')
  })

  it('refuses a word that cannot be set, or is not there to be revoked', async () => {
    await grant('allow=1=site')
    checkAllowWords(namespace(), ['port=2', 'allow=2=site'], false)
    checkAllowWords(namespace(), ['port=2', 'allow=1=site'], true)
    throws(() => checkAllowWords(namespace(), ['allow=2=site', 'allow=2=nobody'], false), badArgument.is)
    throws(() => checkAllowWords(namespace(), ['allow=1=site', 'allow=2=site'], true), badArgument.is)
  })

  it('takes only the refusal of a wrong line as proof that all nodes enforce them', async () => {
    await grant('allow=1=site')
    doesNotMatch(said.join(), /warning/)
    api.refusal = undefined
    await grant('allow=2=site')
    match(said.join(), /holds only once all nodes run this release/)
    for (const [at, error] of [refusal(400, 'another cause'), refusal(500, fixedAllowAnnotation)].entries()) {
      api.refusal = error
      await rejects(grant(`allow=${3 + at}=site`), error)
    }
  })
})
