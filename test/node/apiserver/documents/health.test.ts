// Health documents: their words are those that `kubectl get --raw '/readyz?verbose'` shows.
import { deepEqual, equal } from 'node:assert/strict'
import { healthAnswer, healthChecks } from '../../../../node/apiserver/documents/health.ts'
import type { HealthChecks } from '../../../../node/apiserver/documents/health.ts'

describe('apiserver / health', () => {
  let why: string | undefined
  const checks: HealthChecks = { live: { ping: () => undefined }, ready: { keys: () => why } }
  const ask = (path: string, query = ''): readonly unknown[] | undefined => {
    const answer = healthAnswer(checks, path, new URLSearchParams(query))
    return answer?.kind === 'text' ? [answer.code, answer.text] : undefined
  }
  beforeEach(() => { why = undefined })

  it('is one word while all is well, and a list for who asks', () => {
    deepEqual([ask('/livez'), ask('/healthz'), ask('/readyz')], [[200, 'ok'], [200, 'ok'], [200, 'ok']])
    deepEqual(ask('/readyz', 'verbose'), [200, '[+]ping ok\n[+]keys ok\nreadyz check passed\n'])
  })
  it('names what fails, which may be left out', () => {
    why = 'none came'
    deepEqual(ask('/readyz'), [500, '[+]ping ok\n[-]keys failed: none came\nreadyz check failed\n'])
    deepEqual([ask('/readyz', 'exclude=keys'), ask('/livez')], [[200, 'ok'], [200, 'ok']])
    deepEqual(ask('/readyz', 'exclude=keys&verbose'), [200, '[+]ping ok\n[+]keys excluded: ok\nreadyz check passed\n'])
  })
  it('is ready once the keys and the system namespaces exist', () => {
    const failures = (hasKeys: boolean, names: readonly string[]): number =>
      Object.values(healthChecks({ hasTokenKeys: () => hasKeys, namespaces: () => names }).ready).filter((check) => check() !== undefined).length
    deepEqual([failures(false, []), failures(true, ['default']), failures(true, ['default', 'kube-public', 'kube-system'])], [2, 1, 0])
  })
  it('answers for each check alone, and for no other', () => {
    deepEqual([ask('/readyz/keys'), ask('/livez/ping')], [[200, 'ok'], [200, 'ok']])
    equal(ask('/livez/keys') ?? ask('/readyz/none') ?? ask('/health'), undefined)
  })
})
