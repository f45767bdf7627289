// Codes that sign in: at any peer, in time, once, for as long as was signed, and for nothing else.
import { deepEqual, equal } from 'node:assert/strict'
import { SignInCodes } from '../../../../node/apiserver/dashboard/codes.ts'
import { codeLifeSeconds } from '../../../../node/apiserver/limits.ts'
import { createTokenKey } from '../../../../node/identity/ca.ts'
import { signToken, tokenIssuer, Tokens } from '../../../../node/identity/tokens.ts'
import { Storage } from '../../../../node/apiserver/storage.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'

describe('apiserver / dashboard / codes', () => {
  const coming = { user: { name: 'ann', groups: ['team'] }, seconds: 600 }
  const key = createTokenKey()
  let clock: ManualClock
  let tokens: Tokens
  let agreed: SingleAgreed
  let count = 0
  const { signal } = new AbortController()
  const peer = (): SignInCodes => new SignInCodes({ tokens, clock, storage: new Storage({ store: agreed.store, agreed, clock }) })
  beforeEach(() => {
    clock = new ManualClock()
    agreed = new SingleAgreed(clock)
    tokens = new Tokens({ clock, keys: () => [key], sign: (_, input) => Promise.resolve(signToken(key.privateKey, input)), random: { uid: () => String(++count) }, uidOf: () => undefined })
  })

  it('one peer gives it, another takes it, once', async () => {
    const code = await peer().give(coming) ?? ''
    const other = peer()
    deepEqual(await other.take(code, signal), { user: { name: 'ann', groups: ['team', 'system:authenticated'] }, seconds: 600 })
    for (const again of [other, peer()]) equal(await again.take(code, signal), undefined)
    equal(await other.take('600.guessed', signal), undefined)
  })

  it('holds for a minute', async () => {
    const code = await peer().give(coming) ?? ''
    clock.advance(codeLifeSeconds * 1_000)
    equal(await peer().take(code, signal), undefined)
  })

  it('is forgotten when it is long over', async () => {
    await peer().take(await peer().give(coming) ?? '', signal)
    clock.advance(3_600_000)
    await peer().take(await peer().give(coming) ?? '', signal)
    equal(agreed.store.range('/shoal/sign-ins/').items.length, 2, 'the two digests of the second code')
  })

  it('gives no longer session than was signed, and no way into the API', async () => {
    const code = await peer().give(coming) ?? ''
    equal(await peer().take(code.replace('600.', '6000.'), signal), undefined)
    equal(await tokens.verify(code.replace('600.', ''), [tokenIssuer]), undefined)
  })

  it('is taken once, however its signature is spelled, and also after others were taken', async () => {
    const code = await peer().give(coming) ?? ''
    // The last four bits of the signature's base64 are padding.
    const respelled = code.slice(0, -1) + String.fromCharCode(code.charCodeAt(code.length - 1) + 1)
    await peer().take(code, signal)
    await peer().take(await peer().give(coming) ?? '', signal)
    equal(await peer().take(respelled, signal), undefined)
  })
})
