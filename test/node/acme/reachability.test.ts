// Names that look different from the ordering peer than from the certificate authority.
import { deepEqual, equal, match } from 'node:assert/strict'
import type { CertificateRecord } from '../../../node/acme/model/records.ts'
import { blockingObstacle } from '../../../node/acme/plan.ts'
import {
  failedLookup,
  type Finding,
  type Obstacle,
  obstacleIn,
  withoutAddress,
} from '../../../node/acme/reachability.ts'
import { timestamp } from '../../../node/base/clock.ts'

const host = 'app.example.org'
const dayMs = 86_400_000
const answered: Finding = { address: '203.0.113.7', kind: 'answered' }
const silent = (address: string, cause: string): Finding => ({ address, kind: 'silent', cause })
const judged = (...findings: readonly Finding[]): Obstacle | undefined => obstacleIn(host, findings, ['192.168.1.2'])

const inconclusive = {
  'no hairpin NAT': judged(silent('203.0.113.7', 'ECONNREFUSED')),
  'a bot filter': judged({ address: '203.0.113.7', kind: 'other', status: 403 }),
  'split DNS': withoutAddress(host, ['192.168.1.2'], []),
  'no resolver': failedLookup(host, 'ETIMEOUT'),
}

const issued = {
  id: 'one',
  hosts: [host],
  directory: '',
  notBefore: timestamp(0),
  renewAt: timestamp(60 * dayMs),
  notAfter: timestamp(90 * dayMs),
}

/** Whether an obstacle that was first seen at time 0 prevents an order at `nowMs`. */
function blocks(obstacle: Obstacle | undefined, nowMs: number, changes: Partial<CertificateRecord> = {}): boolean {
  const problems = obstacle === undefined ? [] : [{ ...obstacle, host, since: timestamp(0) }]
  const blank = { namespace: '', secret: '', hosts: [host], account: '', revision: '', failures: {}, history: [] }
  return blockingObstacle(host, obstacle, { ...blank, problems, ...changes }, nowMs) !== undefined
}

describe('acme / what a peer cannot see', () => {
  it('disregards an AAAA record on a peer without working IPv6', () => {
    for (const cause of ['ENETUNREACH', 'EADDRNOTAVAIL', 'EAFNOSUPPORT', 'EHOSTUNREACH', 'no answer in 5 s'])
      equal(judged(silent('2001:db8::7', cause), answered), undefined, cause)
    equal(judged(silent('2001:db8::7', 'ENETUNREACH')), undefined)
  })

  it('still reports the records that it could try', () => {
    match(judged(silent('2001:db8::7', 'ECONNREFUSED'), answered)?.message ?? '', /^The AAAA record .* Remove that/)
    equal(
      judged(silent('2001:db8::7', 'ENETUNREACH'), silent('192.168.1.2', 'EHOSTUNREACH'))?.reason,
      'PeerNotAnswering',
    )
  })

  it("disregards the machine's own name in /etc/hosts", () => {
    equal(withoutAddress(host, ['127.0.1.1'], []), undefined)
  })

  for (const [situation, obstacle] of Object.entries(inconclusive)) {
    it(`with ${situation}, renews at once and tries three first orders`, () => {
      equal(blocks(obstacle, 60 * dayMs, { issued, problems: [], failures: { [host]: 9 } }), false)
      equal(blocks(obstacle, dayMs, { problems: [] }), true)
      for (const [failed, waitMs] of [60_000, 3_600_000, dayMs].entries()) {
        const failures = { [host]: failed }
        deepEqual([blocks(obstacle, waitMs - 1, { failures }), blocks(obstacle, waitMs, { failures })], [true, false])
      }
      equal(blocks(obstacle, 100 * dayMs, { failures: { [host]: 3 } }), true)
    })
  }

  it('orders despite a clear failure only while a certificate is about to expire', () => {
    const clear = [
      withoutAddress(host, [], []),
      failedLookup(host, 'ESERVFAIL'),
      judged(silent('192.168.1.2', 'ECONNREFUSED')),
    ]
    for (const obstacle of clear) {
      equal(blocks(obstacle, 70 * dayMs), true)
      deepEqual(
        [67, 68, 91].map((days) => blocks(obstacle, days * dayMs, { issued })),
        [true, false, true],
      )
    }
  })
})
