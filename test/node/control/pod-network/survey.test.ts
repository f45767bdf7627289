// Whom a node tells its open ports, and what `shoal doctor` prints of the answers.
import { deepEqual, equal } from 'node:assert/strict'
import { gzipSync } from 'node:zlib'
import { exposureLines } from '../../../../node/cli/doctor/exposure-lines.ts'
import { answerSurvey, type SurveyDeps, surveyExposure } from '../../../../node/control/pod-network/survey.ts'

const web = { port: '8080/tcp', family: 'IPv4', network: 'LAN', only: [], project: 'shop', openedBy: 'Service web' }
const packed = (...ports: readonly object[]): string =>
  JSON.stringify({ ports: gzipSync(JSON.stringify(ports)).toString('base64') })

const answers: Record<string, string> = {
  box: packed(web, { ...web, family: 'IPv6', network: 'Internet' }),
  guest: packed({ ...web, openedBy: 'a\u001Bb', only: ['192.0.2.2'] }),
  old: 'the question cannot be read',
  odd: '{"ports":"AQIDBA=="}',
}

function depsOf(self: string): SurveyDeps {
  const names = ['own', ...Object.keys(answers)]
  const records = names.map((name) => ({ name, peer: name, role: name === 'guest' ? name : 'peer' }))
  const peer = {
    peerId: self,
    peers: () => records,
    members: { members: () => [] },
    survivors: { examined: () => ({ asked: records.filter(({ name }) => name !== self) }) },
    ask: async (to: string) => ({ frame: Buffer.from(answers[to] ?? '') }),
  } as unknown as SurveyDeps['peer']
  return { peer, network: { served: () => undefined } }
}

describe('control / pod network / survey', () => {
  it('prints the ports, and names each node whose ports are unknown', async () => {
    const lines = exposureLines(await surveyExposure(depsOf('own')))
    deepEqual(
      lines.slice(1).map((line) => line.replaceAll(/ {2,}/g, '|')),
      [
        'unknown on own: its Pod network is not up',
        'unknown on old: its daemon is 0.2.0 or older, or is still starting',
        'unknown on odd: its answer is not valid: incorrect header check',
        'NODE|PORT|PROJECT|OPENED BY|OPEN TO',
        'box|8080/tcp|shop|Service web|LAN (IPv4); Internet (IPv6)',
        'guest|8080/tcp|shop|a b|only 192.0.2.2',
      ],
    )
  })

  it('tells a guest nothing about other nodes', async () => {
    equal((await surveyExposure(depsOf('guest'))).length, 1)
    const answer = await answerSurvey(depsOf('own'), 'guest', Buffer.from('{"what":"open-ports"}'))
    equal(String(answer), '{"refused":"it tells only trusted nodes"}')
  })
})
