// Only a right password is remembered, and none passes while it cannot be checked.
import { deepEqual, equal } from 'node:assert/strict'
import { Passwords } from '../../../../../node/ingress/proxy/annotated/passwords.ts'
import { ingressPasswordBytes, ingressWaitingPasswords } from '../../../../../node/network/limits.ts'

const long = 'x'.repeat(ingressPasswordBytes)
const realm = {
  name: '',
  users: new Map([
    ['ann', '{PLAIN}secret'],
    ['', '{PLAIN}bare'],
    ['bob', `{PLAIN}${long}x`],
  ]),
}

describe('ingress / proxy / annotated / passwords', () => {
  let passwords: Passwords
  const check = (credentials: string, address = 'a') => passwords.check(realm, `Basic ${btoa(credentials)}`, address)
  beforeEach(() => void (passwords = new Passwords()))
  afterEach(() => passwords.stop())

  it('refuses an unknown user, a missing colon and a password beyond the limit without a check', async () => {
    for (const credentials of ['eve:secret', 'bare', `bob:${long}x`]) equal(await check(credentials), 'wrong')
  })

  it('refuses a wrong password each time, and needs no thread for one that was right', async () => {
    deepEqual(
      [await check('ann:guess'), await check('ann:guess'), await check('ann:secret')],
      ['wrong', 'wrong', 'right'],
    )
    const stopping = passwords.stop()
    const checks = Promise.all([check('ann:secret'), check(`ann:${long}`)])
    await stopping
    deepEqual(await checks, ['right', 'unchecked'])
  })

  it('refuses at once while too many wait', async () => {
    for (let count = 0; count < ingressWaitingPasswords; count++) void check(`ann:${count}`, String(count))
    equal(await check('ann:secret'), 'unchecked')
  })
})
