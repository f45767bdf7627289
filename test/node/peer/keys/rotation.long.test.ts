// All keys are replaced while everything runs: what the old ones signed and encrypted moves over, and then they open
// nothing. A peer that was away meanwhile comes back, and clients that know only the old authority go on to trust
// servers.
import { deepStrictEqual, equal, match, notEqual, ok, rejects } from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { connect, createServer, type TLSSocket } from 'node:tls'
import { encryptAnew, revealing, concealing } from '../../../../node/peer/keys/secrets-at-rest.ts'
import { tokenIssuer, Tokens } from '../../../../node/identity/tokens.ts'
import { rotationNotWished } from '../../../../node/peer/errors.ts'
import { nextStep } from '../../../../node/peer/keys/rotation.ts'
import { rotationOverlapMs } from '../../../../node/peer/limits.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { eventually } from '../../../support/eventually.ts'
import { TestCluster, type TestPeer } from '../../../support/peer/peers.ts'

const secretKey = '/registry/core/secrets/default/door'
const tokensOf = ({ peer }: TestPeer): Tokens =>
  new Tokens({
    clock: systemClock(),
    keys: () => peer.keys.tokenVerifiers(),
    sign: (keyId, input) => peer.signing.token(keyId, input),
    random: { uid: () => 'id' },
    uidOf: () => 'u1',
  })
const account = { namespace: 'team', name: 'robot', uid: 'u1' }
const isSignedBy = (certificate: string, authority: string): boolean =>
  new X509Certificate(certificate).verify(new X509Certificate(authority).publicKey)
const secretOf = ({ peer, store }: TestPeer): string =>
  Buffer.from(
    revealing(
      store,
      () => peer.keys.dataKey(),
      () => peer.keys.dataKeys()?.earlier,
    ).get(secretKey)?.value ?? [],
  ).toString()

/** Shakes hands with a server that shows the peer's serving certificate, trusting only `authority`. */
async function trusts(authority: string, { peer }: TestPeer): Promise<boolean> {
  const { certificate, privateKey } = peer.identity.serving
  const server = createServer({ cert: certificate, key: privateKey }, (socket: TLSSocket) => socket.end())
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as { port: number }
  try {
    return await new Promise<boolean>((resolve) => {
      const socket = connect({ host: '127.0.0.1', port, servername: 'kubernetes.default.svc', ca: authority }, () => {
        resolve(socket.authorized)
        socket.destroy()
      })
      socket.on('error', () => resolve(false))
    })
  } finally {
    server.close()
  }
}

describe('peer / rotation of the keys', function () {
  this.timeout(60_000)

  it('has one step after the other, and none before its time', () => {
    equal(nextStep(undefined, 0), undefined)
    equal(nextStep({ wishedMs: 1 }, 1), 'begin')
    equal(
      nextStep({ wishedMs: 1, begunMs: 2 }, 2 + rotationOverlapMs),
      undefined,
      'Secrets are still under the old key',
    )
    equal(nextStep({ wishedMs: 1, begunMs: 2, secretsMs: 3 }, 1 + rotationOverlapMs), undefined)
    equal(nextStep({ wishedMs: 1, begunMs: 2, secretsMs: 3 }, 2 + rotationOverlapMs), 'end')
    equal(nextStep({ wishedMs: 1, begunMs: 2, secretsMs: 3, endedMs: 4 }, 2 * rotationOverlapMs), undefined)
  })

  it('waits for the last peer of an older version', async () => {
    const cluster = new TestCluster()
    try {
      const { peer } = await cluster.init('ant', 2)
      await peer.agreed.barrier(10_000)
      await rejects(peer.rotation.wish(), rotationNotWished.is)
    } finally {
      await cluster.end()
    }
  })

  it('reaches a witness, whose state has no keys: it asks which authority there is, and has its certificates from that', async () => {
    const cluster = new TestCluster()
    try {
      const ant = await cluster.init('ant')
      const { peer } = await cluster.join('wit', 'ant', 'witness')
      await eventually(
        'the wish',
        () =>
          ant.peer.rotation.wish().then(
            () => true,
            (error: unknown) => !rotationNotWished.is(error),
          ),
        20_000,
      )
      await eventually('new keys', () => ant.peer.rotation.record()?.begunMs !== undefined)
      // It can ask only once it has connected.
      await eventually(
        'the witness to know both authorities',
        async () => {
          await peer.renewal.look()
          return peer.identity.authority === ant.peer.keys.authorities()
        },
        30_000,
      )
      await peer.renewal.look()
      ok(
        [peer.identity.node, peer.identity.serving].every(({ certificate }) =>
          isSignedBy(certificate, ant.peer.keys.authorityCertificate() ?? ''),
        ),
      )
    } finally {
      await cluster.end()
    }
  })

  it('moves certificates, tokens and Secrets over, on a peer that was away as well', async () => {
    const cluster = new TestCluster()
    try {
      await cluster.init('ant')
      await cluster.join('bee', 'ant')
      await cluster.join('cat', 'bee')
      const [ant, bee, cat] = ['ant', 'bee', 'cat'].map((name) => cluster.get(name)) as [TestPeer, TestPeer, TestPeer]
      await eventually(
        'three voters',
        () => bee.peer.status()?.configuration.voters.length === 3 && bee.peer.keys.signers().length === 3,
      )
      const robot = {
        kind: 'put' as const,
        key: '/registry/core/serviceaccounts/team/robot',
        value: Buffer.from('{"metadata":{"uid":"u1"}}'),
        terminating: false,
      }
      await ant.peer.agreed.commit({ conditions: [], writes: [robot] }, 5_000)
      await bee.peer.agreed.barrier(10_000)
      const before = {
        authority: ant.peer.identity.authority,
        dataKey: ant.peer.keys.dataKey(),
        token: (await tokensOf(bee).issue(account, [tokenIssuer], 3600))?.token ?? '',
      }
      await concealing(ant.peer.agreed, () => before.dataKey).commit(
        { conditions: [], writes: [{ kind: 'put', key: secretKey, value: Buffer.from('sesame'), terminating: false }] },
        5_000,
      )
      await cat.peer.agreed.barrier(10_000)
      await cluster.kill('cat')

      await bee.peer.rotation.wish()
      await eventually('new keys', () => [ant, bee].every(({ peer }) => peer.rotation.record()?.begunMs !== undefined))
      for (const { peer } of [ant, bee]) {
        notEqual(peer.keys.authorityCertificate(), before.authority)
        deepStrictEqual(peer.keys.dataKeys()?.earlier, before.dataKey)
        notEqual(peer.keys.dataKey()?.toString('hex'), before.dataKey?.toString('hex'))
      }
      // Both hold for a while.
      equal((await tokensOf(ant).verify(before.token, [tokenIssuer]))?.user.name, 'system:serviceaccount:team:robot')
      equal(secretOf(bee), 'sesame')
      await eventually(
        'certificates by the new authority',
        () =>
          [ant, bee].every(
            ({ peer: { identity } }) =>
              isSignedBy(identity.node.certificate, identity.authority) &&
              isSignedBy(identity.serving.certificate, identity.authority),
          ),
        30_000,
      )
      ok(await trusts(before.authority, ant), 'who knows only the old authority')
      ok(await trusts(ant.peer.keys.authorityCertificate() ?? '', ant), 'who knows only the new authority')
      match(ant.peer.identity.authority, /END CERTIFICATE[^]*BEGIN CERTIFICATE/, 'clients of both are believed')

      const anew = (): Promise<boolean> =>
        encryptAnew(
          bee.store,
          bee.peer.agreed,
          () => bee.peer.keys.dataKey(),
          () => bee.peer.keys.dataKeys()?.earlier,
        )
      equal(await anew(), false)
      equal(await anew(), true)
      equal(
        Buffer.from(revealing(ant.store, () => ant.peer.keys.dataKey()).get(secretKey)?.value ?? []).toString(),
        'sesame',
        'without the old key',
      )
      await bee.peer.rotation.secretsDone()
      equal(ant.peer.rotation.record()?.endedMs, undefined)
      cluster.passTime(rotationOverlapMs)
      await eventually('the end', () => [ant, bee].every(({ peer }) => peer.rotation.record()?.endedMs !== undefined))
      equal(await tokensOf(ant).verify(before.token, [tokenIssuer]), undefined)
      equal(ant.peer.identity.authority, ant.peer.keys.authorityCertificate())
      ok(await trusts(before.authority, bee), 'its programs go on to trust servers')

      const back = await cluster.start('cat')
      await back.peer.agreed.barrier(10_000)
      await eventually(
        'its new certificates',
        () =>
          isSignedBy(back.peer.identity.node.certificate, ant.peer.identity.authority) &&
          back.peer.identity.authority === ant.peer.identity.authority,
        30_000,
      )
      equal(secretOf(back), 'sesame')
    } finally {
      await cluster.end()
    }
  })
})
