// The decisions about one certificate, over days and months that no real authority would wait for.
import { deepEqual, equal, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import {
  afterCheck,
  afterFault,
  afterIssue,
  currentRecord,
  nextStep,
  pauseToShare,
  type Situation,
  withOrder,
} from '../../../node/acme/plan.ts'
import { type Finding, obstacleIn, triedByAuthority } from '../../../node/acme/reachability.ts'
import { issuedFrom, withWindow } from '../../../node/acme/renewal.ts'
import { retryAfterMs, validationFailed } from '../../../node/acme/waits.ts'
import { timestamp } from '../../../node/base/clock.ts'
import { letsEncrypt } from '../../../node/acme/model/account.ts'
import type { CertificateRecord, IssuedCertificate } from '../../../node/acme/model/records.ts'

const [hourMs, dayMs] = [3_600_000, 86_400_000]
const startMs = Date.UTC(2026, 0, 1)
const account = { url: 'https://ca.test/1', directory: letsEncrypt, revision: 'r' }
const elsewhere = { reason: 'NameLeadsElsewhere', message: '' }

function situationOf(hosts: readonly string[], nowMs: number, held?: IssuedCertificate): Situation {
  const names = { namespace: 'default', secret: 'web' }
  return { ...names, wanted: { ...names, isDefault: false, hosts, refused: [], wishers: [] }, held, account, nowMs }
}

function issuedAt(atMs: number, days: number, hosts: readonly string[], id = String(atMs)): IssuedCertificate {
  return issuedFrom({ id, hosts, notBefore: timestamp(atMs), notAfter: timestamp(atMs + days * dayMs) }, letsEncrypt)
}

/** The times of all orders for one name within so long, if `outcome` says how each ends. */
function orderTimes(
  withinMs: number,
  outcome: (record: CertificateRecord, nowMs: number) => CertificateRecord,
  keepsSecret = true,
): readonly number[] {
  const times: number[] = []
  let record: CertificateRecord | undefined
  for (let nowMs = startMs; nowMs < startMs + withinMs;) {
    const situation = situationOf(['a.example.org'], nowMs, keepsSecret ? record?.issued : undefined)
    record = currentRecord(record, situation)
    const step = nextStep(record, situation)
    if (step.kind === 'wait') {
      nowMs = step.untilMs
      continue
    }
    if (step.kind === 'askRenewal') {
      record = { ...record, issued: withWindow(step.issued, undefined, undefined, nowMs) }
      continue
    }
    const checked = afterCheck(record, new Map([['a.example.org', undefined]]), situation)
    record =
      checked.names.length === 0
        ? checked.record
        : outcome(withOrder(checked.record, 'order', checked.names, nowMs), nowMs)
    if (checked.names.length > 0) times.push(nowMs - startMs)
  }
  return times
}

describe('acme / plan', () => {
  it("a name that never validates stays below Let's Encrypt's five failures an hour, and is still tried four times a day", () => {
    const fault = {
      type: validationFailed,
      detail: '',
      isOutage: false,
      subproblems: [{ host: 'a.example.org', detail: 'timeout' }],
    }
    const times = orderTimes(30 * dayMs, (record, nowMs) => afterFault(record, fault, record.hosts, nowMs))
    ok(times.every((ms, i) => (times[i + 4] ?? Number.POSITIVE_INFINITY) - ms > hourMs))
    equal(times.filter((ms) => ms >= 29 * dayMs).length, 4)
  })

  it('renews after two thirds, whatever the lifetime', () => {
    for (const days of [0.25, 6, 45, 90]) {
      const times = orderTimes(4 * days * dayMs, (record, nowMs) =>
        afterIssue(record, issuedAt(nowMs, days, record.hosts), nowMs),
      )
      deepEqual(
        times,
        [0, 1, 2, 3, 4, 5].map((n) => n * days * 16 * hourMs),
      )
    }
  })

  it('a Secret that is deleted again and again, or a clock that is months ahead, costs four certificates a week', () => {
    const deleted = orderTimes(
      7 * dayMs,
      (record, nowMs) => afterIssue(record, issuedAt(nowMs, 90, record.hosts), nowMs),
      false,
    )
    const ahead = orderTimes(7 * dayMs, (record, nowMs) =>
      afterIssue(record, issuedAt(nowMs - 80 * dayMs, 90, record.hosts), nowMs),
    )
    deepEqual([deleted.length, ahead.length], [4, 4])
  })

  it('waits that a clock has set which was years ahead end once it is right again', () => {
    const [hosts, wrongMs, nowMs] = [['a.example.org'], startMs + 3_000 * dayMs, startMs + 70 * dayMs]
    const held = { ...issuedAt(startMs, 90, hosts), askAt: timestamp(nowMs + hourMs) }
    const record = currentRecord(undefined, situationOf(hosts, wrongMs, held))
    const situation = situationOf(hosts, nowMs, held)
    const stepAfter = (spoilt: CertificateRecord): string => nextStep(currentRecord(spoilt, situation), situation).kind
    equal(
      stepAfter(afterFault(record, { type: '', detail: 'certificate has expired', isOutage: true }, hosts, wrongMs)),
      'check',
    )
    equal(stepAfter(withOrder(record, 'order', hosts, wrongMs)), 'follow')
    equal(stepAfter({ ...record, issued: withWindow(held, undefined, undefined, wrongMs) }), 'askRenewal')
    deepEqual(currentRecord(afterIssue(record, held, wrongMs), situation).history, [])
  })

  it("the authority's wait holds for other certificates if it is about the account or its own load, and never for a limit of names", () => {
    const situation = situationOf(['a.example.org'], startMs)
    const waitOfOtherMs = (detail: string, isOutage = false): number => {
      const refused = afterFault(
        currentRecord(undefined, situation),
        { type: 'rateLimited', detail, isOutage, retryAfter: '7200' },
        ['a.example.org'],
        startMs,
      )
      const other = {
        ...situationOf(['b.example.net'], startMs),
        account: { ...account, pause: pauseToShare(refused, account, startMs) },
      }
      equal(pauseToShare(refused, other.account, startMs), undefined)
      const step = nextStep(currentRecord(undefined, other), other)
      return step.kind === 'wait' ? step.untilMs - startMs : 0
    }
    equal(waitOfOtherMs('too many new orders (300) from this account in the last 3h0m0s'), 2 * hourMs)
    equal(waitOfOtherMs('Service busy; retry later.', true), 2 * hourMs)
    equal(waitOfOtherMs('too many certificates (5) already issued for this exact set of identifiers'), 0)
    equal(waitOfOtherMs('too many failed authorizations of this account for "a.example.org"'), 0)
  })

  it('a renewal waits for a name that fails as long as it can, and then goes on without it', () => {
    const hosts = ['a.example.org', 'b.example.org']
    const namesAt = (day: number): readonly string[] => {
      const situation = situationOf(hosts, startMs + day * dayMs, issuedAt(startMs, 90, hosts))
      return afterCheck(
        currentRecord(undefined, situation),
        new Map([
          ['a.example.org', undefined],
          ['b.example.org', elsewhere],
        ]),
        situation,
      ).names
    }
    deepEqual([namesAt(61), namesAt(76)], [[], ['a.example.org']])
  })

  it('a name that is added costs another its certificate only after that has failed for an hour', () => {
    const found = new Map([
      ['a.example.org', elsewhere],
      ['b.example.org', undefined],
    ])
    const at = (ms: number): Situation =>
      situationOf([...found.keys()], startMs + ms, issuedAt(startMs, 90, ['a.example.org']))
    const first = afterCheck(currentRecord(undefined, at(0)), found, at(0))
    const namesAt = (ms: number): readonly string[] =>
      afterCheck(currentRecord(first.record, at(ms)), found, at(ms)).names
    deepEqual([first.names, namesAt(hourMs / 2), namesAt(hourMs)], [[], [], ['b.example.org']])
  })

  it('names that a public authority refuses, and those beyond a hundred, are told and never checked', () => {
    const hosts = ['nas.local', 'printer', ...Array.from({ length: 101 }, (_, i) => `${i}.example.org`)]
    const situation = situationOf(hosts, startMs)
    const record = currentRecord(undefined, situation)
    deepEqual(
      record.problems.map(({ host, reason }) => `${host} ${reason}`),
      ['nas.local NameNotPublic', 'printer NameNotPublic', '100.example.org TooManyNames'],
    )
    deepEqual(nextStep(record, situation), { kind: 'check', hosts: hosts.slice(2, 102) })
  })

  it('a refusal that names one host does not blame another whose name it contains', () => {
    const situation = situationOf(['a.example.org', 'example.org'], startMs)
    const record = currentRecord(undefined, situation)
    const refused = afterFault(
      record,
      { type: 'rejectedIdentifier', detail: 'Cannot issue for "a.example.org".', isOutage: false },
      record.hosts,
      startMs,
    )
    deepEqual(nextStep(refused, situation), { kind: 'check', hosts: ['example.org'] })
  })
})

describe('acme / renewal', () => {
  it('chooses a time in the window, always the same, and leaves a tenth of the lifetime', async () => {
    await fc.assert(
      fc.property(fc.string(), fc.integer({ min: -10, max: 100 }), (id, day) => {
        const window = { startMs: startMs + day * dayMs, endMs: startMs + (day + 2) * dayMs }
        const first = withWindow(issuedAt(startMs, 90, [], id), window, undefined, startMs)
        const [renewMs, latestMs] = [Date.parse(first.renewAt), startMs + 81 * dayMs]
        ok(renewMs >= Math.min(window.startMs, latestMs) && renewMs <= Math.min(window.endMs, latestMs))
        equal(withWindow(first, window, undefined, startMs + dayMs).renewAt, first.renewAt)
      }),
      { seed: 1 },
    )
  })

  it('a window that is none changes nothing, and the next question comes within a minute and a day', () => {
    const issued = issuedAt(startMs, 90, [])
    for (const endMs of [Number.NaN, startMs])
      equal(withWindow(issued, { startMs, endMs }, undefined, startMs).renewAt, issued.renewAt)
    deepEqual(
      ['0', '999999', undefined].map(
        (header) => Date.parse(withWindow(issued, undefined, header, startMs).askAt ?? '') - startMs,
      ),
      [60_000, dayMs, 6 * hourMs],
    )
  })

  it('Retry-After is seconds or a date', () => {
    deepEqual(
      ['120', 'Thu, 01 Jan 2026 01:00:00 GMT', 'soon', '9'.repeat(30)].map((header) => retryAfterMs(header, startMs)),
      [120_000, hourMs, undefined, 8 * dayMs],
    )
  })
})

describe('acme / reachability', () => {
  const own = ['192.0.2.1', '192.0.2.2']
  const answered: Finding = { address: '192.0.2.1', kind: 'answered' }
  const silent = (address: string): Finding => ({ address, kind: 'silent', cause: 'ETIMEDOUT' })

  it('a peer that is down holds nothing up while another answers; any other wrong address does', () => {
    const cases = [
      [answered, silent('192.0.2.2')],
      [silent('192.0.2.2')],
      [answered, silent('198.51.100.1')],
      [answered, { address: '192.0.2.2', kind: 'other', status: 404 }],
    ] as const
    deepEqual(
      cases.map((findings) => obstacleIn('a.test', findings, own)?.reason),
      [undefined, 'PeerNotAnswering', 'NameLeadsElsewhere', 'PeerNotAnswering'],
    )
  })

  it('link-local addresses are never tried, and private ones only for a private authority', () => {
    const addresses = ['169.254.0.9', '::ffff:169.254.0.9', 'fe80::1', '0.0.0.0', '192.168.1.2', 'fd12::1', '192.0.2.1']
    deepEqual(triedByAuthority(addresses, letsEncrypt), ['192.0.2.1'])
    deepEqual(triedByAuthority(addresses, 'https://ca.test/dir'), ['192.168.1.2', 'fd12::1', '192.0.2.1'])
  })
})
