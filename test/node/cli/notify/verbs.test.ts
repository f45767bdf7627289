// `shoal notify` and `shoal why --since` against an API server.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import { emptyHistory } from '../../../../node/notify/model/history.ts'
import { unreachable } from '../../../../node/notify/model/problem.ts'
import { newIncident } from '../../../../node/notify/model/tracking.ts'
import { servingLevel } from '../../../../protocol/base/levels.ts'
import { TeamBench } from '../../../support/identity/team.ts'
import { crashOf } from '../../../support/notify/fixtures.ts'

const hoursAgo = (hours: number): number => Date.now() - hours * 3_600_000
const secrets = '/api/v1/namespaces/kube-system/secrets'

describe('cli / notify / verbs', function () {
  this.timeout(60_000)
  let bench: TeamBench
  let featureLevel: number
  const incidents = [
    { ...newIncident(crashOf('old'), hoursAgo(30)), toMs: hoursAgo(20) },
    { ...newIncident(crashOf('web'), hoursAgo(14)), toMs: hoursAgo(4) },
    newIncident(unreachable('a', 'box'), hoursAgo(1)),
  ]
  beforeEach(async () => {
    featureLevel = servingLevel
    bench = await TeamBench.start()
    bench.api.routes = {
      'GET /problems': async () => ({ ...emptyHistory, incidents, featureLevel }),
      'POST /notify/test': async () => ({ sender: 'a', failure: 'HTTP 404 Not Found' }),
    }
  })
  afterEach(() => bench.stop())

  const shoal = (line: string): Promise<string> => bench.shoal(...line.split(' '))
  const refusal = (line: string): Promise<string> => bench.refusal(...line.split(' '))

  it('adds, lists, silences, tests and removes receivers, and shows no credential', async () => {
    const hosts = ['discord.com', 'ntfy.example.test', 'hooks.slack.com', 'a.test', 'b.test']
    for (const host of hosts) doesNotMatch(await shoal(`notify add https://me:hunter2@${host}/hunter2`), /hunter2/)
    await shoal('notify add https://a.test/hunter2 --every 5m')
    match(await shoal('notify silence 2h'), /ping: pings continue/)
    await shoal('notify silence off slack')
    await shoal('notify remove webhook')
    const listed = await shoal('notify list')
    deepEqual(listed.match(/^\S+/gm), ['NAME', 'discord', 'ntfy', 'ping', 'slack', 'webhook-2'])
    match(listed, /ntfy .*silent until .*\nping .* 5m .*\nslack .*nothing sent yet/)
    doesNotMatch(listed + (await shoal('notify list --json')), /hunter2/)
    const { status, out } = await bench.run(['notify', 'test', 'ntfy'])
    deepEqual([status, out], [1, ['ntfy: failed on a: HTTP 404 Not Found']])
  })

  it('stores a receiver as a Secret of version 1', async () => {
    const url = 'smtp://me%40a.test:pw@a.test'
    await shoal(`notify add ${url} --to b@a.test --to c@a.test`)
    const { type, data } = JSON.parse((await bench.api.http('GET', `${secrets}/shoal-notify-mail`)).text)
    equal(type, 'shoal.dev/receiver.v1')
    deepEqual(data, { type: btoa('mail'), url: btoa(url), to: btoa('b@a.test,c@a.test'), from: btoa('me@a.test') })
  })

  it('refuses what would not work', async () => {
    await shoal('notify add https://a.test/')
    const cases = {
      'add a.test/hunter2': /needs a scheme/,
      'add ftp://a.test/': /begins with http/,
      'add https://a.test/': /already exists/,
      'add https://b.test/ --name webhook': /is taken/,
      'add https://b.test/ --name A/b': /lowercase/,
      'add https://b.test/ --type pager': /must be one of/,
      'add https://b.test/ --type ntfy': /topic/,
      'add https://b.test/ --to a@a.test': /only for mail/,
      'add https://b.test/ --every 5s': /from 60/,
      'add smtp://b.test': /needs --to/,
      'add smtp://b.test --to a@a.test\r\nBcc:b@a.test': /plain addresses/,
      'silence soon': /duration/,
      'remove other': /no receiver named other/,
    }
    for (const [line, reason] of Object.entries(cases)) match(await refusal(`notify ${line}`), reason)
    featureLevel--
    match(await refusal('notify add https://b.test/'), /SHOAL_PROBLEMS_NOT_TRACKED/)
  })

  it('gives users and guests neither receivers nor the history', async () => {
    await shoal('notify add https://a.test/')
    bench.api.guests.add('box')
    for (const as of [await bench.api.user('ann', []), await bench.api.user('system:node:box', ['system:nodes'])]) {
      for (const path of [secrets, `${secrets}/shoal-notify-webhook`, '/shoal/control/problems'])
        equal((await bench.api.http('GET', path, { as })).status, 403, path)
      equal((await bench.api.http('POST', '/shoal/control/notify/test', { as })).status, 403)
    }
  })

  it('why --since lists what was in trouble, and from when to when', async () => {
    match(
      await shoal('why --since 12h'),
      /^Deployment shop\/web, from .* to .* \(10h\)\n {2}It crashes\n\nNode box, since /,
    )
    match(await shoal('why --since 2d -n other'), /^Node box/)
    match(await shoal('why deploy/old -n shop --since 2d'), /^Deployment shop\/old.*\n {2}It crashes$/)
    match(await shoal('why node/a --since 90d'), /^No problem was recorded .*\n\nProblems are kept for 30d/)
    match(await refusal('why --since yesterday'), /expected a duration/)
    match(await refusal('why https://a.test/ --since 1h'), /with --since/)
  })
})
