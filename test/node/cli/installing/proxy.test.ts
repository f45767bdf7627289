// What a machine takes over from the shell, and that the daemon and a shell read the same from it.
import { deepEqual, equal, match, ok, throws } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { rootCertificates } from 'node:tls'
import { badArgument } from '../../../../node/cli/errors.ts'
import { takeSurroundings } from '../../../../node/cli/installing/install.ts'
import { createAuthority } from '../../../../node/identity/ca.ts'
import {
  authorityFolder,
  keptAuthorities,
  keptProxyVariables,
  proxyFile,
} from '../../../../node/platform/outside/kept-settings.ts'
import type { Variables } from '../../../../node/platform/outside/proxy-settings.ts'

describe('cli / installing / proxy', () => {
  let root: string
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'shoal-proxy-'))
    mkdirSync(join(root, 'etc'))
  })
  afterEach(() => rmSync(root, { recursive: true }))

  function take(environment: Variables, ca?: string): string {
    const said: string[] = []
    takeSurroundings({ root, environment, ca }, { step: (line) => said.push(line) })
    return said.join('\n')
  }

  it('keeps the proxy for root alone, with all that is direct, and does not show its password', () => {
    const said = take({ https_proxy: "http://ann:it's$HOME@proxy.example:3128", no_proxy: '.corp.example' })
    match(said, /take the proxy proxy\.example:3128/)
    ok(!said.includes('HOME'))
    equal(statSync(join(root, proxyFile)).mode & 0o777, 0o600)
    const kept = keptProxyVariables(root)
    equal(kept['HTTPS_PROXY'], 'http://ann:it%27s$HOME@proxy.example:3128/')
    match(kept['NO_PROXY'] ?? '', /^\.corp\.example,.*\.svc,.*10\.0\.0\.0\/8/)
    const byShell = execFileSync(
      'sh',
      ['-c', '. "$1"; printf %s "$HTTPS_PROXY $NO_PROXY"', 'sh', join(root, proxyFile)],
      { encoding: 'utf8' },
    )
    equal(byShell, `${kept['HTTPS_PROXY']} ${kept['NO_PROXY']}`)
  })

  it('an installation that names none leaves it, and an empty variable removes it', () => {
    take({ HTTPS_PROXY: 'proxy.example:3128' })
    equal(take({}), '')
    equal(keptProxyVariables(root)['HTTPS_PROXY'], 'http://proxy.example:3128/')
    match(take({ HTTPS_PROXY: '' }), /no proxy/)
    equal(existsSync(join(root, proxyFile)), false)
  })

  it('a first installation under sudo finds it in /etc/environment, and an upgrade does not look there', () => {
    writeFileSync(
      join(root, 'etc/environment'),
      '\uFEFFexport https_proxy="http://proxy.example:3128"\r\nPATH="/bin"\r\n',
    )
    mkdirSync(join(root, 'opt/shoal'), { recursive: true })
    equal(take({}), '')
    rmSync(join(root, 'opt'), { recursive: true })
    take({})
    equal(keptProxyVariables(root)['HTTPS_PROXY'], 'http://proxy.example:3128/')
  })

  it('says that it goes on without a proxy that it cannot use', () => {
    match(
      take({ HTTPS_PROXY: 'socks5://proxy.example:1080' }),
      /going on without that proxy: .*socks5:\/\/ is not supported/,
    )
    equal(existsSync(join(root, proxyFile)), false)
  })

  it("keeps a company's authority once, and no public one", async () => {
    const { certificate } = await createAuthority('company', Date.now())
    const file = join(root, 'bundle.pem')
    writeFileSync(file, `\uFEFF${rootCertificates[0]}\r\n${certificate}`, 'utf16le')
    match(
      take({ SSL_CERT_FILE: file, NODE_EXTRA_CA_CERTS: file }),
      /^the authority ".*company.*" is trusted \(\/etc\/shoal\/authorities\/\w+\.pem\)$/,
    )
    equal(take({}, file), '')
    deepEqual(
      keptAuthorities(root).map((pem) => pem.trim()),
      [certificate.trim()],
    )
  })

  it('names a file of authorities that is not there', () => {
    match(take({ CURL_CA_BUNDLE: join(root, 'none') }), /CURL_CA_BUNDLE is left out: ENOENT/)
    throws(() => take({}, join(root, 'none')), badArgument.is)
  })

  it("the runtime's unit names the same places", () => {
    const lines = readFileSync(
      join(import.meta.dirname, '../../../../node/cli/installing/systemd/shoal-containerd.service'),
      'utf8',
    ).split('\n')
    ok(lines.includes(`EnvironmentFile=-${proxyFile}`))
    ok(lines.includes(`Environment=SSL_CERT_DIR=/etc/ssl/certs:${authorityFolder}`))
  })
})
