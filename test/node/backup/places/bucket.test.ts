// Buckets by Amazon's documentation of S3: its examples of signatures, and what a server may answer.
// test/e2e/unattended has a real one.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { badPlace, noBucketAccess } from '../../../../node/backup/errors.ts'
import { bucketAccess, variablesOf } from '../../../../node/backup/places/access.ts'
import { type BucketRequest, digestsOf, sign } from '../../../../node/backup/places/s3/signing.ts'
import { BucketServer } from '../../../support/buckets/bucket-server.ts'
import { bucketSuite } from '../../../support/buckets/suite.ts'

describe('backup / places / bucket', () => {
  const server = new BucketServer()
  before(() => server.start())
  after(() => server.stop())
  bucketSuite({ environment: () => server.environment, partBytes: 4 })
})

// Source: Amazon S3 API reference, "Signature Calculations for the Authorization Header", examples. Nothing is sent.
describe('backup / places / signing', () => {
  const access = {
    endpoint: 'https://examplebucket.s3.amazonaws.com',
    region: 'us-east-1',
    prefix: '',
    accessKeyId: 'AKIAIOSFODNN7EXAMPLE',
    secretAccessKey: 'wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY',
  }
  const atMs = Date.parse('2013-05-24T00:00:00Z')
  const empty = digestsOf(undefined)
  const { 'content-md5': _md5, ...welcome } = digestsOf(Buffer.from('Welcome to Amazon S3.'))
  const stored = { date: 'Fri, 24 May 2013 00:00:00 GMT', 'x-amz-storage-class': 'REDUCED_REDUNDANCY', ...welcome }
  const examples: readonly (readonly [BucketRequest, string])[] = [
    [
      { method: 'GET', key: 'test.txt', headers: { range: 'bytes=0-9', ...empty } },
      'f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41',
    ],
    [
      { method: 'PUT', key: 'test$file.text', headers: stored },
      '98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd',
    ],
    [
      { method: 'GET', key: '', query: { lifecycle: '' }, headers: empty },
      'fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543',
    ],
    [
      { method: 'GET', key: '', query: { 'max-keys': '2', prefix: 'J' }, headers: empty },
      '34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7',
    ],
  ]

  it("gives the signatures of Amazon's examples", async () => {
    for (const [request, signature] of examples)
      equal((await sign(access, request, atMs)).headers['authorization']?.split('Signature=')[1], signature)
  })

  it('signs a session token, too', async () => {
    const { headers } = await sign(
      { ...access, sessionToken: 'a/b+c=' },
      { method: 'GET', key: '', headers: empty },
      atMs,
    )
    equal(headers['x-amz-security-token'], 'a/b+c=')
    match(headers['authorization'] ?? '', /SignedHeaders=host;x-amz-content-sha256;x-amz-date;x-amz-security-token,/)
  })
})

describe('backup / places / access', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-access-'))
  const file = join(folder, 'credentials')
  after(() => rmSync(folder, { recursive: true }))

  async function keysIn(content: string | Buffer): Promise<readonly (string | undefined)[]> {
    writeFileSync(file, content)
    const { accessKeyId, secretAccessKey, sessionToken } = await bucketAccess('s3://backups', {
      AWS_SHARED_CREDENTIALS_FILE: file,
    })
    return [accessKeyId, secretAccessKey, sessionToken]
  }

  const plain =
    '[default]\naws_access_key_id = KEY\naws_secret_access_key = se/cr+et=\n[other]\naws_access_key_id = NO\n'
  const utf16 = Buffer.from(`\uFEFF${plain.replaceAll('\n', '\r\n')}`, 'utf16le')
  const files = {
    'a byte order mark': `\uFEFF${plain}`,
    'UTF-16 and the line ends of Windows': utf16,
    'UTF-16 the other way round': Buffer.from(utf16).swap16(),
    'carriage returns alone': plain.replaceAll('\n', '\r'),
    'capitals, quotes and comments':
      '# mine\n[ default ] ; at home\nAWS_ACCESS_KEY_ID="KEY"  # new\n  AWS_Secret_Access_Key: \'se/cr+et=\'',
    'variables for a shell': 'export AWS_ACCESS_KEY_ID=KEY\nexport AWS_SECRET_ACCESS_KEY=se/cr+et=\n',
    "the table of Amazon's console": '\uFEFFAccess key ID,Secret access key\r\nKEY,se/cr+et=\r\n',
    'that table from a spreadsheet': '"User name";"Access key ID";"Secret access key"\r\n"me";"KEY";"se/cr+et="\r\n',
  }
  for (const [what, content] of Object.entries(files)) {
    it(`reads keys from a file with ${what}`, async () =>
      deepEqual(await keysIn(content), ['KEY', 'se/cr+et=', undefined]))
  }

  it('takes a session token from where its keys are, and hands it on to the peers', async () => {
    deepEqual(await keysIn(plain.replace('[other]', 'aws_session_token = token\n[other]')), [
      'KEY',
      'se/cr+et=',
      'token',
    ])
    const access = await bucketAccess('s3://backups', {
      AWS_ACCESS_KEY_ID: 'KEY\r',
      AWS_SECRET_ACCESS_KEY: 'secret\r',
      AWS_SESSION_TOKEN: 'token\r',
    })
    deepEqual([access.accessKeyId, access.secretAccessKey, access.sessionToken], ['KEY', 'secret', 'token'])
    deepEqual(await bucketAccess('s3://backups', variablesOf(access)), access)
  })

  it('names what is wrong with keys or an address', async () => {
    await rejects(
      keysIn(plain.replace('KEY', '“KEY”')),
      (error) => noBucketAccess.is(error) && /invalid character/.test(error.message),
    )
    await rejects(
      bucketAccess('s3://backups', { AWS_SHARED_CREDENTIALS_FILE: folder }),
      (error) => noBucketAccess.is(error) && /cannot be read/.test(error.message),
    )
    await rejects(bucketAccess('s3://backups/a#1', {}), (error) => badPlace.is(error) && /%23/.test(error.message))
  })
})
