// Which providers of Lexicon are tested, which version each needs, and how to install it. Pure.

/** Debian 12's pipx has no `--global`. These variables have the same effect in every version. */
export const pipxInstall = 'PIPX_HOME=/opt/pipx PIPX_BIN_DIR=/usr/local/bin pipx install --force dns-lexicon'

/** Older versions call an API that the provider has retired. */
export const minimumLexicon: ReadonlyMap<string, string> = new Map([
  ['hetzner', '3.24'],
  ['linode', '3.23'],
  ['porkbun', '3.19'],
])

/** The tests run Lexicon's code for these against a mock of the API, or against the real server. */
export const testedProviders: readonly string[] = [
  'cloudflare',
  'digitalocean',
  'namecheap',
  'porkbun',
  'powerdns',
  'route53',
]
