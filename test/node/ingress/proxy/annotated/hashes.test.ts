// Passwords against hashes as Apache's htpasswd, OpenSSL and LDAP's tools write them.
import { deepEqual, equal } from 'node:assert/strict'
import { isPasswordOf } from '../../../../../node/ingress/proxy/annotated/hashes.ts'

const password = 'pä:ß w'
const hashes = {
  'htpasswd -m': '$apr1$IftCUAja$gsUG45ohuXkFAIm8oWYuQ.',
  'htpasswd -B': '$2y$05$v/AxODOkl1jB3H65TPYxcOsW1IIblusAC8ldLXf32DFUod5rwJg4i',
  'htpasswd -s': '{SHA}jzD94Z8cHPVbdk47Hlus7O/Rd3Q=',
  'htpasswd -2': '$5$6.3guGFiWlgZ.UKh$ooOrWS0ILkUqUIP6wKcgVYgn0U2DbHsNh7Bo7DpShxA',
  'htpasswd -5':
    '$6$maH9tAHOlZE.jszX$xH2XigbL0v7ZJET4PYqcMfzFZDtPxmUbi6OL3wsb5xx7ChuLFVZQiP4exLzfRjp7W/miV3BRtF6xQqDFrv4dy0',
  'htpasswd -5 -r':
    '$6$rounds=1000$Opujw1iF3cRWhfOk$o6kkzVV3Q5oAhuMyQ4eZs.6O3EOQcfkNLv25Q8w4gwLagV/1ymYxV50H7fq9OBoUaELmJ8u46ZgQ9b62.KbGV/',
  'openssl passwd -1': '$1$w01zTBFc$4onUvnEr4ynGGREBKP4YM/',
  'salted SHA-1': '{SSHA}Mx3cMbS1prjTy9U4oxNepeC2BbtzYWx0',
  plain: `{PLAIN}${password}`,
}

describe('ingress / proxy / annotated / hashes', () => {
  for (const [maker, hash] of Object.entries(hashes)) {
    it(`takes the password of ${maker}, and no other`, () => {
      deepEqual(
        [password, 'pa:ss w', '', hash].map((tried) => isPasswordOf(Buffer.from(tried), hash)),
        [true, false, false, false],
      )
    })
  }

  it('takes no password for what is no hash, or one that would take minutes', () => {
    for (const hash of [
      '',
      'secret',
      '{PLAIN}',
      hashes['htpasswd -B'].replace('$05$', '$31$'),
      hashes['htpasswd -5 -r'].replace('1000', '999999999'),
    ]) {
      for (const tried of [password, hash, '']) equal(isPasswordOf(Buffer.from(tried), hash), false, hash)
    }
  })
})
