// Who keeps a host, whatever the order in which claims are heard of: the namespace that had it first, by time and then
// by name.
import { deepEqual, equal } from 'node:assert/strict'
import { HostClaims } from '../../../../../node/ingress/model/hosts/claims.ts'
import type { Claim } from '../../../../../node/ingress/model/hosts/claims.ts'

const claim = (namespace: string, host: string, path: string, day: number, more: Partial<Claim> = {}): Claim => ({
  host,
  path,
  match: 'prefix',
  port: 0,
  namespace,
  since: `2026-01-0${day}T00:00:00Z`,
  by: `Ingress ${namespace}/i`,
  sharedWith: [],
  ...more,
})

/** The namespaces whose claims are served. */
function served(...all: readonly Claim[]): readonly string[] {
  const answers = [all, all.toReversed()].map((order) => {
    const claims = new HostClaims(order)
    return all.filter((one) => claims.keeperOf(one) === undefined).map(({ namespace }) => namespace)
  })
  deepEqual(answers[0], answers[1])
  return answers[0] ?? []
}

describe('ingress / model / hosts / claims', () => {
  it('the first by time keeps the path, and at the same time the first by name', () => {
    deepEqual(served(claim('b', 'x.test', '/', 1), claim('a', 'x.test', '/', 2)), ['b'])
    deepEqual(served(claim('b', 'x.test', '/', 1), claim('a', 'x.test', '/', 1)), ['a'])
    deepEqual(served(claim('a', 'x.test', '/', 1), claim('a', 'x.test', '/', 2)), ['a', 'a'])
    // One old object is enough for all that the namespace serves there.
    deepEqual(
      served(claim('a', 'x.test', '/old', 1), claim('b', 'x.test', '/new', 2), claim('a', 'x.test', '/new', 3)),
      ['a', 'a'],
    )
  })

  it('others may serve what would answer none of its requests', () => {
    const path = (
      own: string,
      other: string,
      match: Claim['match'] = 'prefix',
      ownMatch: Claim['match'] = 'prefix',
    ): number =>
      served(claim('a', 'x.test', own, 1, { match: ownMatch }), claim('b', 'x.test', other, 2, { match })).length
    deepEqual(
      [
        path('/a', '/b'),
        path('/a/b', '/a'),
        path('/a', '/ab'),
        path('/a/', '/a'),
        path('/a', '/a/'),
        path('/a', '/a/b/c'),
        path('/', '/a'),
      ],
      [2, 2, 2, 1, 1, 1, 1],
    )
    deepEqual(
      [
        path('/a', '/a/b', 'exact'),
        path('/a', '/a', 'exact', 'exact'),
        path('/a', '/a', 'prefix', 'exact'),
        path('/a', '/[b]', 'pattern'),
        path('/[a]', '/b', 'prefix', 'pattern'),
      ],
      [1, 1, 2, 1, 1],
    )
  })

  it('a wildcard has the hosts below it, of one label or of any number', () => {
    deepEqual(
      served(claim('a', '*.x.test', '/', 1), claim('b', 'y.x.test', '/', 2), claim('c', 'z.y.x.test', '/', 2)),
      ['a', 'c'],
    )
    deepEqual(
      served(
        claim('a', '.x.test', '/', 1),
        claim('b', 'y.x.test', '/', 2),
        claim('c', 'z.y.x.test', '/', 2),
        claim('d', '*.x.test', '/', 2),
      ),
      ['a'],
    )
    // A host of its own hides the wildcard, so also where the wildcard serves other paths.
    deepEqual(served(claim('a', '*.x.test', '/a', 1), claim('b', 'y.x.test', '/b', 2)), ['a'])
    deepEqual(served(claim('a', 'y.x.test', '/', 1), claim('b', '*.x.test', '/', 2)), ['a', 'b'])
  })

  it('what is for every host takes none, and other ports have hosts of their own', () => {
    deepEqual(served(claim('a', '', '/', 1), claim('b', 'x.test', '/', 2), claim('c', '', '/', 3)), ['a', 'b', 'c'])
    deepEqual(served(claim('a', 'x.test', '/', 1), claim('b', 'x.test', '/', 2, { port: 8080 })), ['a', 'b'])
  })

  it('an owner shares with whom it names', () => {
    const shared = (sharedWith: readonly string[]): readonly string[] =>
      served(claim('a', 'x.test', '/', 1, { sharedWith }), claim('b', 'x.test', '/b', 2), claim('c', 'x.test', '/c', 3))
    deepEqual(
      [shared(['b']), shared(['*'])],
      [
        ['a', 'b'],
        ['a', 'b', 'c'],
      ],
    )
  })

  it('long lists of paths are asked about quickly', () => {
    const many = (namespace: string, day: number): readonly Claim[] =>
      Array.from({ length: 50_000 }, (_, at) => claim(namespace, 'x.test', `/${at}`, day))
    equal(served(...many('a', 1), ...many('b', 2)).length, 50_000)
  }).timeout(60_000)
})
