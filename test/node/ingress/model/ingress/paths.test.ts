// The normal form of paths, what backends are sent, and what a pattern claims.
import { deepEqual, equal, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import {
  afterPrefix,
  normalPath,
  prefixOfPattern,
  readTarget,
} from '../../../../../node/ingress/model/ingress/paths.ts'

describe('ingress / model / ingress / paths', () => {
  const cases: readonly (readonly [written: string, path: string, sent?: string])[] = [
    ['/a/b.html?x=/../y', '/a/b.html'],
    ['/.well-known/x', '/.well-known/x'],
    ['/%70ublic/a', '/public/a'],
    ['/a//b/', '/a/b/'],
    ['/projects/a%2fb', '/projects/a/b'],
    ['/caf%c3%a9%20x%3F', '/caf%C3%A9%20x%3F'],
    ['/100%', '/100%25'],
    ['/%252e%252e/a', '/%252e%252e/a'],
    ['/public/../admin?q', '/admin', '/admin?q'],
    ['/public/%2e%2E/admin', '/admin', '/admin'],
    ['/public/..%2fadmin', '/admin', '/admin'],
    ['/a/./b%2Fc/x/..', '/a/b/c/', '/a/b%2Fc/'],
    ['//public/admin', '/public/admin', '/public/admin'],
    ['/public#/../admin', '/public', '/public'],
  ]
  for (const [written, path, target = written] of cases)
    it(`reads ${written}`, () => deepEqual(readTarget(written), { path, target }))

  it('takes the host of a whole URL', () => {
    deepEqual(readTarget('http://a.test:80/x/../y?z'), { path: '/y', target: '/y?z', authority: 'a.test:80' })
    deepEqual(readTarget('HTTP://a.test?z'), { path: '/', target: '/?z', authority: 'a.test' })
  })

  it('refuses what leads above the root, and what servers read differently', () => {
    for (const written of [
      '',
      'a',
      '/..',
      '/a/../../b',
      '/a/..;/b',
      '/a/..\\b',
      '/a/%5c../b',
      '/a%00',
      'ftp://a.test/',
      'http://user@a.test/',
    ])
      equal(readTarget(written), undefined, written)
  })

  it('sends nothing that a parser of URLs or a second reading takes for another path', async () => {
    const parts = fc.constantFrom('/', '/', '.', '..', '%2e', '%2F', '\\', 'a', '%61', ';', '%', '?', '#')
    await fc.assert(
      fc.property(fc.array(parts, { maxLength: 10 }), (all) => {
        const read = readTarget(`/${all.join('')}`)
        if (read === undefined) return
        deepEqual(readTarget(read.target), read)
        ok(!/\/\/|\/\.\.?(\/|$)/.test(read.path))
        const parsed = new URL(read.target, 'http://backend.test')
        equal(parsed.host, 'backend.test')
        if (!read.target.includes('\\')) equal(normalPath(parsed.pathname), read.path)
      }),
      { seed: 42, numRuns: 3_000 },
    )
  })

  it('brings the paths of rules into the same form', () =>
    deepEqual(['/café x', '/%7euser'].map(normalPath), ['/caf%C3%A9%20x', '/~user']))

  it('cuts a prefix off however it is spelled', () => {
    deepEqual(
      [afterPrefix('/%61pi//v1/a%2Fb', '/api/v1/'), afterPrefix('/api', '/api'), afterPrefix('/x', '/')],
      ['/a%2Fb', '', '/x'],
    )
  })

  it('knows the elements with which a pattern begins', () => {
    const patterns = {
      '/api(/|$)(.*)': '/api',
      '/api/(.*)': '/api',
      '/api/v[12]': '/api',
      '/api.*': '/',
      '/api/?(.*)': '/',
      '/a/b|/c': '/',
      '/v1.0/x$': '/v1.0/x',
    }
    for (const [pattern, prefix] of Object.entries(patterns)) equal(prefixOfPattern(pattern), prefix, pattern)
  })
})
