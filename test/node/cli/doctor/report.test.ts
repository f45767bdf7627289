// `shoal doctor --report`, with secrets planted in everything that it reads.
import { deepEqual, doesNotMatch, equal, match, notEqual } from 'node:assert/strict'
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { redact, secretsIn } from '../../../../node/cli/doctor/redact.ts'
import { machineLayout, yardLayout } from '../../../../node/cli/machines/layout.ts'
import { TestCommand } from '../../../support/cli/command.ts'

const planted = [
  'join shoal1.PLANTED-x_y failed',
  'eyJhbGciOi.PLANTED.sig',
  'Authorization: Bearer PLANTED',
  'proxy http://me:PLANTED@proxy.test:3128 refused',
  'postgres://me:a/b@PLANTED#@db.test/shop',
  'through me:PLANTED@proxy.test',
  'https://PLANTED@git.test',
  'https://hooks.test/services/PLANTED',
  'https://s3.test?X-Amz-Signature=PLANTED',
  'AWS_SECRET_ACCESS_KEY=PLANTED',
  '{"password": "two PLANTED words"}',
  'run --token PLANTED',
  'its hook in the container db of the Pod db-0 ended with status 2: + mysqldump -pPLANTED\nPLANTED',
  'Internal error in kubelet (Pod a/b): SyntaxError: Unexpected token \'P\', "PLANTED" is not valid JSON',
  '-----BEGIN PRIVATE KEY-----\nPLANTED\n-----END PRIVATE KEY-----',
  'q8Zr/PLANTED+u7Hk2mXw9-Lp4sTb6_Nc1vYd3e=',
]

describe('cli / doctor / report', () => {
  let command: TestCommand
  let file: string
  beforeEach(() => {
    command = new TestCommand()
    file = join(command.directory, 'report.json')
    const { home } = command.context
    const { log } = machineLayout(home, 1, 1)
    mkdirSync(log, { recursive: true })
    writeFileSync(yardLayout(home).config, JSON.stringify({ home, subnet: 1, peers: 1 }))
    const head = { level: 50, time: '2026-01-01T00:00:00.000Z', zone: 'peer' }
    const lines = [
      { ...head, said: { msg: 'PLANTED' }, error: { message: 'PLANTED', code: 'EPIPE' }, msg: 'a write failed' },
      { msg: 'PLANTED by another program' },
      ...planted.map((msg) => ({ ...head, msg })),
    ]
    writeFileSync(join(log, 'daemon.log'), [...lines.map((line) => JSON.stringify(line)), 'PLANTED'].join('\n'))
  })
  afterEach(() => command.end())

  it('has findings, status and log, but no secret', async () => {
    const findings = ['port 7447 of cat (192.0.2.1:7447) is closed', ...planted].map((text) => ({
      level: 'broken',
      text,
    }))
    await command.serve({
      'GET /doctor': () => Promise.resolve({ findings, views: [] }),
      'GET /status': () => Promise.resolve({ leader: 'ant', backup: { to: 's3://id:PLANTED@bucket' } }),
    })
    equal((await command.ask('doctor', '--report', file)).status, 0)
    const text = readFileSync(file, 'utf8')
    doesNotMatch(text, /PLANTED/)
    const { format, doctor, status, node } = JSON.parse(text)
    deepEqual([format, doctor.findings[0], status.leader], [1, findings[0], 'ant'])
    equal(node.log[0], '2026-01-01T00:00:00.000Z 50 peer a write failed EPIPE')
    equal(statSync(file).mode & 0o777, 0o600)
  })

  it('is written while the daemon is down, and overwrites no file', async () => {
    equal((await command.ask('doctor', '--report', file)).status, 0)
    const text = readFileSync(file, 'utf8')
    match(JSON.parse(text).doctor.unavailable, /daemon/)
    notEqual((await command.ask('doctor', '--report', file)).status, 0)
    equal(readFileSync(file, 'utf8'), text)
  })

  it('removes the secrets of the environment in whatever words they appear', () => {
    const secrets = secretsIn({
      https_proxy: 'http://me:open sesame@proxy.test',
      MY_TOKEN: 'swordfish',
      USER: 'refused',
    })
    equal(redact('open sesame and swordfish were refused', secrets), '[removed] and [removed] were refused')
  })
})
