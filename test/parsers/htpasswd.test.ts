// Properties of the reader of htpasswd files and of the hashes in them.
import { deepEqual, equal } from 'node:assert/strict'
import * as fc from 'fast-check'
import { hashSync } from 'bcryptjs'
import { encrypt } from 'unixcrypt'
import { usersIn } from '../../node/ingress/model/ingress/htpasswd.ts'
import { isPasswordOf } from '../../node/ingress/proxy/annotated/hashes.ts'
import { bytesOf, choice, forMutations, sequence, variableName } from './inputs.ts'
import { forAll, itHolds } from './properties.ts'

const usersOf = (file: Buffer): ReadonlyMap<string, string> =>
  usersIn({ metadata: {}, data: { auth: file.toString('base64') } }, false)

const sha256Hash = encrypt('right', '$5$rounds=1000$salt')
const hashes = choice(
  '{PLAIN}right',
  `{SHA}${'A'.repeat(27)}=`,
  `{SSHA}${'A'.repeat(32)}`,
  `$apr1$salt$${'A'.repeat(22)}`,
  choice(hashSync('right', `$2b$04$${'.'.repeat(22)}`), sha256Hash, encrypt('right', '$6$rounds=1000$salt')),
)
const grammar = {
  valid: sequence(choice('', '# comment\n'), variableName, ':', hashes, choice('\n', ':comment\r\n')),
  tokens: [':', '$', '\n', ' ', 'A', '0', '=', '}', '\xff\xfe'],
}
/** Valid hashes whose cost makes them slow on purpose. */
const slowHash = /^\$(2.\$1[0-4]|[56]\$rounds=0*(\d{5,6}|1000000))\$/

describe('parsers / htpasswd', () => {
  itHolds({
    'reads back the first hash of each user, in any encoding': forAll(
      fc.tuple(fc.array(fc.tuple(variableName, hashes)), choice('', '\ufeff'), choice('\n', '\r\n')),
      ([users, mark, lineEnd]) => {
        const text = mark + users.map((user) => user.join(':')).join(lineEnd)
        const files = [Buffer.from(text), Buffer.from(text, 'utf16le'), Buffer.from(text, 'utf16le').swap16()]
        for (const file of files) deepEqual(usersOf(file), new Map(users.toReversed()))
      },
    ),
    'ends with hashes that refuse a wrong password': forMutations(grammar, (text) => {
      for (const hash of usersOf(bytesOf(text)).values())
        if (!slowHash.test(hash)) equal(isPasswordOf(Buffer.from('wrong'), hash), false)
    }),
  })

  it('refuses the password of a SHA-crypt hash with a wrong length', () => {
    const candidates = [sha256Hash, `${sha256Hash}A`, sha256Hash.replace('1000', '1')]
    deepEqual(
      candidates.map((hash) => isPasswordOf(Buffer.from('right'), hash)),
      [true, false, false],
    )
  })
})
