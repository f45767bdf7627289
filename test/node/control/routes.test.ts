// The declared routes against release 0.2.0. The file beside this one has its routes with their access, and the requests
// that `recordRequests` recorded from its command.
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { Readable } from 'node:stream'
import { passphraseHeader, placeHeader } from '../../../node/base/control.ts'
import type { ControlCall } from '../../../node/control/control-server.ts'
import { needsAdminCertificate, notAMember } from '../../../node/control/errors.ts'
import { handling } from '../../../node/control/handlers.ts'
import { controlRoutes } from '../../../node/control/routes.ts'
import { recordRequests } from '../../support/cli/recorded-requests.ts'
import { sources } from '../../tidy/sources.ts'
import released from './routes-0.2.0.json' with { type: 'json' }

const routes = Object.values(controlRoutes)

const callWith = (query: string, body?: unknown): ControlCall => ({
  argument: '',
  query: new URLSearchParams(query),
  body: () => Promise.resolve(body),
  stream: Readable.from([]),
})

/** The order of the fields in a body means nothing. */
const parsed = (request: string): readonly unknown[] =>
  request.split(/ (\{.*)/).map((part) => (part.startsWith('{') ? JSON.parse(part) : part))

describe('control / routes', () => {
  it('has every route of 0.2.0 once, for the same callers', () => {
    for (const [name, callers] of Object.entries(released.routes)) {
      const found = routes.filter((route) => route.name === name)
      deepEqual(
        found.map(({ access, scope }) => `${access} ${scope}`),
        [callers],
        name,
      )
    }
  })

  for (const [line, requests] of Object.entries(released.requests)) {
    it(`shoal ${line} - sends what 0.2.0 sent`, async () => {
      // A move has gained one field, which 0.2.0 ignores.
      const all = (await recordRequests(line)).map((request) => request.replace('"check":["shop/db"],', ''))
      // The schedule is read before it is set, and 0.2.0 answers that it has no such route.
      const sent = all.filter((request) => request !== controlRoutes.backupPolicy.name)
      deepEqual(sent.map(parsed), requests.map(parsed))
    })
  }

  it('reads the switches and headers of 0.2.0', async () => {
    const headers = { [passphraseHeader]: 'a%20%26%20%C3%B6', [placeHeader]: 'to=%2Fa+b' }
    const restore = await controlRoutes.restore.read({ ...callWith('trial='), headers })
    deepEqual([restore.query.trial, restore.query.change], [true, false])
    deepEqual(restore.headers, { [passphraseHeader]: 'a & ö', [placeHeader]: { to: '/a b' } })
    const removal = await controlRoutes.removePeer.read(callWith('force=false&keep-keys=true'))
    deepEqual(removal.query, { force: false, 'keep-keys': true })
  })

  it('takes nothing but true for force', async () => {
    for (const body of [undefined, null, 'force', { force: 'true' }, { force: 1 }])
      equal((await controlRoutes.leave.read(callWith('', body))).body.force, false)
  })

  it("runs no handler for an administrator who asks for the owner's part", async () => {
    const reached = (): Promise<never> => Promise.reject(notAMember.make({ name: 'the handler' }))
    const served = handling({ backup: reached, backupWithVolumes: reached, restore: reached, invite: reached })
    const forOwner = callWith('keys=', { keys: true, ttlSeconds: 86_401 })
    const [ann, owner] = [
      { name: 'ann', isOwner: false },
      { name: 'owner', isOwner: true },
    ]
    equal(Object.keys(served).length, 4)
    for (const run of Object.values(served)) {
      await rejects(run({ ...forOwner, caller: ann }), needsAdminCertificate.is)
      await rejects(run({ ...forOwner, caller: owner }), notAMember.is)
      await rejects(run(forOwner), notAMember.is)
      await rejects(run({ ...callWith(''), caller: ann }), notAMember.is)
    }
  })

  it('lets readers destroy and reveal nothing', () => {
    deepEqual(
      routes.filter(({ access, destroys, reveals }) => access === 'reader' && (destroys ?? reveals)),
      [],
    )
  })

  it('is the only place that names a route, besides the script for shutdowns', () => {
    const paths = routes.map(({ path }) => path.replace('*', '')).join('|')
    const named = new RegExp(`['\`](GET|POST|PUT|DELETE) (${paths})|path: ['\`](${paths})['?$]`)
    const naming = sources(['node']).filter(({ text }) => named.test(text.replaceAll(/^\s*(\/\/|\/?\*).*/gm, '')))
    deepEqual(
      naming.map(({ path }) => path),
      [],
    )
    const script = readFileSync('node/daemon/shutdown/watch.sh', 'utf8')
    ok(script.includes(controlRoutes.state.name) && script.includes(`$1 ${controlRoutes.shutDown.path}`))
  })
})
