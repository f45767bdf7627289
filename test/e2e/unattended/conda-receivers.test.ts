// Notifications as the real ntfy and Debian's aiosmtpd receive them.
import { deepEqual, equal, match } from 'node:assert/strict'
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Receiver } from '../../../node/notify/model/receivers.ts'
import { send } from '../../../node/notify/sending.ts'
import { condaProgram } from '../../support/conda.ts'
import { eventually } from '../../support/eventually.ts'
import { reservePort } from '../../support/network/ports.ts'
import { messageAbout, oddText, receiverWith } from '../../support/notify/fixtures.ts'

const message = messageAbout(oddText, 100)
const sendTo = (fields: Partial<Receiver>): Promise<string> =>
  send(receiverWith(fields), message, AbortSignal.timeout(60_000))

describe('e2e / real receivers', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-receivers-'))
  const servers: ChildProcess[] = []
  after(() => {
    for (const server of servers) server.kill()
    rmSync(folder, { recursive: true })
  })

  it('ntfy shows the text as it is, with a password or a token', async () => {
    const ntfy = condaProgram('ntfy', 'ntfy')
    const host = `127.0.0.1:${await reservePort()}`
    const config = join(folder, 'ntfy.yml')
    writeFileSync(config, `listen-http: ${host}\nauth-file: ${folder}/users.db\nauth-default-access: read-only\n`)
    const env = { NTFY_CONFIG_FILE: config, NTFY_PASSWORD: 'p@ss' }
    servers.push(spawn(ntfy, ['serve'], { env, stdio: 'ignore' }))
    await eventually('ntfy to listen', () => fetch(`http://${host}/v1/health`).catch(() => undefined), 60_000)
    execFileSync(ntfy, ['user', 'add', '--role=admin', 'me'], { env })
    const token = /tk_\w+/.exec(execFileSync(ntfy, ['token', 'add', 'me'], { env, encoding: 'utf8' }))?.[0]

    equal(await sendTo({ type: 'ntfy', url: `http://${host}/closed` }), 'HTTP 403 Forbidden')
    for (const [topic, credentials] of Object.entries({ password: 'me:p%40ss', token: `:${token}` })) {
      equal(await sendTo({ type: 'ntfy', url: `http://${credentials}@${host}/${topic}` }), '')
      const shown = JSON.parse(await (await fetch(`http://${host}/${topic}/json?poll=1`)).text())
      deepEqual([shown.title, shown.message, shown.content_type], [message.title, message.text, undefined])
    }
  })

  it('mail arrives as plain text, and a password travels only to a trusted server over TLS', async () => {
    const newKey = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout tls.key'
    const request = `req -x509 ${newKey} -subj /CN=mail -addext subjectAltName=IP:127.0.0.1 -out tls.crt`
    execFileSync('openssl', request.split(' '), { cwd: folder, stdio: 'ignore' })
    const ports = [await reservePort(), await reservePort(), await reservePort()].map(String)
    const script = join(import.meta.dirname, '../../support/notify/mail-server.py')
    const server = spawn('/usr/bin/python3', [script, folder, ...ports], { stdio: ['pipe', 'pipe', 'ignore'] })
    servers.push(server)
    const lines = createInterface(server.stdout)[Symbol.asyncIterator]()
    const nextLine = async (): Promise<unknown> => JSON.parse((await lines.next()).value ?? 'null')
    equal(await nextLine(), 'listening')

    const [plain, startTls, tls] = ports.map((port) => `127.0.0.1:${port}`)
    const to = ['a@example.test', 'b@example.test']
    const mail = { type: 'mail', to, from: 'me@example.test', ca: readFileSync(join(folder, 'tls.crt'), 'utf8') }
    const secure = [`smtp://me:p%40ss@${startTls}`, `smtps://me:p%40ss@${tls}`]
    for (const url of [`smtp://${plain}`, ...secure]) {
      equal(await sendTo({ ...mail, url }), '')
      deepEqual(await nextLine(), { to, subject: message.title, bcc: null, type: 'text/plain', text: message.text })
    }
    for (const url of secure) match(await sendTo({ ...mail, url, ca: '' }), /self.signed certificate/)
    match(await sendTo({ ...mail, url: `smtp://me:p%40ss@${plain}` }), /answered STARTTLS with 454/)
    match(await sendTo({ ...mail, url: `smtp://me:wrong@${startTls}` }), /answered AUTH PLAIN with 535/)
  })
})
