// Who may use the kubelet's server, by the API's answers: what is asked, how long an answer counts, and who is refused.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { createClient } from '../../../../node/client/client.ts'
import type { ApiRequest } from '../../../../node/client/types.ts'
import { ReviewedAccess } from '../../../../node/kubelet/server/reviewed-access.ts'
import { kubeconfigFact } from '../../../../node/objects/team/settings.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

/** What either question has in it. */
interface Asked {
  readonly spec: {
    readonly token?: string
    readonly user?: string
    readonly groups?: readonly string[]
    readonly resourceAttributes?: {
      readonly verb: string
      readonly resource: string
      readonly subresource: string
      readonly name: string
    }
  }
}

describe('kubelet / server / reviewed access', () => {
  let clock: ManualClock
  let access: ReviewedAccess
  let asked: string[]
  let allowed: string[]
  let isDown: boolean
  /** What machines are refused, and why. */
  const machines: Record<string, string> = { 'system:node:n3 URI:three exec': 'n3 has gone' }

  const answer = ({ path, body }: ApiRequest): unknown => {
    const question = body as Asked
    const { token, user, groups, resourceAttributes: right } = question.spec
    if (path.endsWith('/tokenreviews')) {
      asked.push(`whose is ${token}`)
      if (token === 'personal')
        return {
          ...question,
          status: { authenticated: true, user: { username: 'ann', extra: { [kubeconfigFact]: ['1'] } } },
        }
      return {
        ...question,
        status:
          token === 'good'
            ? { authenticated: true, user: { username: 'prometheus', groups: ['monitoring'] } }
            : { user: {}, error: 'invalid bearer token' },
      }
    }
    const wanted = `${right?.verb} ${right?.resource}/${right?.subresource} ${right?.name}`
    asked.push(`may ${user} of ${groups?.join()} ${wanted}`)
    return { ...question, status: { allowed: allowed.includes(wanted) } }
  }
  const refusal = async (question: object): Promise<string | undefined> => {
    const refused = await access.refusal({
      subject: undefined,
      authorization: undefined,
      method: 'GET',
      kind: 'metrics',
      ...question,
    })
    return refused && `${refused.httpStatus} ${refused.reason}`
  }
  const holder = { authorization: 'Bearer good' }

  beforeEach(() => {
    clock = new ManualClock()
    asked = []
    allowed = ['get nodes/metrics n1', 'get nodes/proxy n1']
    isDown = false
    const send = (request: ApiRequest): Promise<unknown> =>
      isDown ? Promise.reject(new Error('the API is away')) : Promise.resolve(answer(request))
    const client = createClient({
      send,
      watch: () => {
        throw new Error('unused')
      },
    })
    access = new ReviewedAccess(
      {
        client,
        clock,
        machineRefusal: ({ commonName, alternativeNames }, kind) =>
          machines[`${commonName} ${alternativeNames} ${kind}`],
      },
      'n1',
    )
  })

  it('lets the holder of a token do what its user may do, and asks once', async () => {
    equal(await refusal(holder), undefined)
    equal(await refusal({ authorization: 'bearer good' }), undefined)
    deepEqual(asked, ['whose is good', 'may prometheus of monitoring get nodes/metrics n1'])
    equal(
      await refusal({ ...holder, kind: 'statsSummary' }),
      '403 Forbidden (user=prometheus, verb=get, resource=nodes, subresource(s)=[stats])',
    )
  })
  it('asks each time about the token of a personal kubeconfig, which may have been taken back', async () => {
    const person = { authorization: 'Bearer personal' }
    deepEqual([await refusal(person), await refusal(person)], [undefined, undefined])
    equal(asked.filter((question) => question === 'whose is personal').length, 2)
  })
  it("asks each time about a certificate, which may have been revoked, unless it is of root's command", async () => {
    const admin = { subject: { CN: 'shoal-admin', O: 'system:masters' }, fingerprint: 'AB:CD' }
    equal(await refusal(admin), undefined)
    allowed = []
    const alternativeNames = 'URI:shoal://credential/root'
    equal(await refusal({ ...admin, alternativeNames }), undefined)
    for (const other of [admin, { subject: { CN: 'jane' }, alternativeNames }])
      equal((await refusal(other))?.slice(0, 3), '403')
  })
  it('is content with either of two rights', async () => {
    equal(await refusal({ ...holder, kind: 'pods' }), undefined)
    equal(
      await refusal({ ...holder, kind: 'exec' }),
      '403 Forbidden (user=prometheus, verb=create, resource=nodes, subresource(s)=[proxy])',
    )
  })
  it('refuses callers without a name, whatever they may', async () => {
    for (const authorization of [undefined, '', 'Bearer', 'Bearer bad', 'Basic good', 'Bearer good bad'])
      equal(await refusal({ authorization }), '401 Unauthorized')
  })
  it('knows users by their certificates as well, and asks nobody about machines', async () => {
    equal(await refusal({ subject: { CN: 'jane', O: 'dev' } }), undefined)
    deepEqual(asked, ['may jane of dev,system:authenticated get nodes/metrics n1'])
    isDown = true
    equal(await refusal({ subject: { CN: 'system:node:n2', O: 'system:nodes' }, kind: 'exec' }), undefined)
    equal(
      await refusal({
        subject: { CN: 'system:node:n3', O: 'system:nodes' },
        alternativeNames: 'URI:three',
        kind: 'exec',
        ...holder,
      }),
      '403 Forbidden (n3 has gone)',
    )
  })
  it('refuses every machine if nobody says which belong to the cluster', async () => {
    access = new ReviewedAccess(
      {
        client: createClient({
          send: () => Promise.reject(new Error('unused')),
          watch: () => {
            throw new Error('unused')
          },
        }),
        clock,
      },
      'n1',
    )
    equal(
      await refusal({ subject: { CN: 'system:node:n2', O: 'system:nodes' }, kind: 'healthz' }),
      '403 Forbidden (no other machine is known here)',
    )
  })
  it('forgets rights after five minutes, refusals after half a minute, and owners of tokens after two minutes', async () => {
    equal((await refusal({ ...holder, kind: 'statsSummary' })) === undefined, false)
    equal(await refusal(holder), undefined)
    allowed = ['get nodes/stats n1']
    clock.advance(29_999)
    equal((await refusal({ ...holder, kind: 'statsSummary' })) === undefined, false)
    clock.advance(1)
    equal(await refusal({ ...holder, kind: 'statsSummary' }), undefined)
    clock.advance(90_000)
    asked = []
    equal(await refusal(holder), undefined)
    deepEqual(asked, ['whose is good'])
    clock.advance(180_000)
    equal((await refusal(holder)) === undefined, false)
  })
  it('remembers no refused token: it may be newer than what this peer knows', async () => {
    await refusal({ authorization: 'Bearer bad' })
    await refusal({ authorization: 'Bearer bad' })
    deepEqual(asked, ['whose is bad', 'whose is bad'])
  })
  it('rejects while the API cannot tell, and remembers nothing of it', async () => {
    isDown = true
    await rejects(refusal(holder), /the API is away/)
    isDown = false
    equal(await refusal(holder), undefined)
  })
})
