// Takes a machine's HTTP proxy and its company's certificate authorities over from the shell, since services inherit
// neither. node/platform/outside/kept-settings.ts reads what is written here.
import { X509Certificate } from 'node:crypto'
import { existsSync, mkdirSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { rootCertificates } from 'node:tls'
import { messageOf } from '../../base/errors.ts'
import { writeFileAtomicSync } from '../../platform/files/atomic-write.ts'
import { authorityFolder, proxyFile, variablesInFile } from '../../platform/outside/kept-settings.ts'
import {
  directIn,
  proxyIn,
  proxyVariables,
  speaksOfProxy,
  type Variables,
} from '../../platform/outside/proxy-settings.ts'
import { certificatesIn } from '../acme/settings.ts'
import { badArgument } from '../errors.ts'

/** By these, programs are told of further authorities. */
const authorityVariables = [
  'SSL_CERT_FILE',
  'NODE_EXTRA_CA_CERTS',
  'CURL_CA_BUNDLE',
  'REQUESTS_CA_BUNDLE',
  'AWS_CA_BUNDLE',
] as const

/** What `update-ca-certificates` writes. Daemon and runtime read it themselves. */
const systemBundle = '/etc/ssl/certs/ca-certificates.crt'

/** Where the settings come from, and where they go. */
export interface ProxySources {
  /** The machine's files lie below this folder. */
  readonly root: string
  readonly environment: Variables
  /** Whether /etc/environment counts if the shell names no proxy: sudo passes no variables on. */
  readonly asksMachine: boolean
  /** A file with further authorities. */
  readonly ca: string | undefined
}

/** Neither systemd nor a shell finds anything special in it between single quotes. */
const plainHref = (url: URL | undefined): string => url?.href.replaceAll("'", '%27') ?? ''

/** The text of the file; undefined if the variables name no proxy. Throws SHOAL_BAD_PROXY. */
export function proxyFileText(variables: Variables): string | undefined {
  const http = proxyIn(variables, 'HTTP_PROXY')
  const https = proxyIn(variables, 'HTTPS_PROXY')
  if (http === undefined && https === undefined) return undefined
  return [
    '# The proxy for pulls of images, buckets, ACME and OpenID. `shoal use-proxy` writes this file.',
    '# After a change by hand: systemctl restart shoal-containerd',
    `HTTP_PROXY='${plainHref(http)}'`,
    `HTTPS_PROXY='${plainHref(https)}'`,
    `NO_PROXY='${directIn(variables).join(',')}'`,
    '',
  ].join('\n')
}

function writeSettings(file: string, text: string, mode: number): void {
  mkdirSync(dirname(file), { recursive: true })
  const temporary = `${file}.new`
  // One that was left behind would keep its mode.
  rmSync(temporary, { force: true })
  writeFileAtomicSync(file, text, { mode, temporary, flush: true })
}

const isSet = (variables: Variables, name: string): boolean =>
  (variables[name] ?? variables[name.toLowerCase()]) !== undefined

/** The variables that somebody has given; undefined if nobody speaks of a proxy. */
function givenVariables(
  { root, environment, asksMachine, ca }: ProxySources,
  hasProxy: boolean,
): Variables | undefined {
  if (speaksOfProxy(environment)) return environment
  // Who only adds an authority does not mean to go back to the proxy of /etc/environment.
  if (!asksMachine || (hasProxy && ca !== undefined)) return undefined
  const ofMachine = variablesInFile(join(root, '/etc/environment'))
  if (speaksOfProxy(ofMachine)) return ofMachine
  return hasProxy && isSet(environment, 'NO_PROXY') ? environment : undefined
}

/**
 * Answers what was done. A variable that is not set keeps its value. If nobody speaks of a proxy, as in an upgrade, the
 * machine keeps what it has. Throws SHOAL_BAD_PROXY.
 */
export function takeProxy(sources: ProxySources): readonly string[] {
  const file = join(sources.root, proxyFile)
  const stored = variablesInFile(file)
  const given = givenVariables(sources, speaksOfProxy(stored))
  if (given === undefined) return []
  const isRemoval = speaksOfProxy(given) && proxyFileText(given) === undefined
  const kept = isRemoval ? [] : proxyVariables.filter((name) => !isSet(given, name) && (stored[name] ?? '') !== '')
  const variables = { ...given, ...Object.fromEntries(kept.map((name) => [name, stored[name]])) }
  const text = proxyFileText(variables)
  if (text === undefined) {
    const hadOne = existsSync(file)
    rmSync(file, { force: true })
    return hadOne ? ['no proxy is used any more'] : []
  }
  writeSettings(file, text, 0o600)
  const proxy = proxyIn(variables, 'HTTPS_PROXY')
  const keptProxies = kept.filter((name) => name !== 'NO_PROXY')
  return [
    proxy === undefined
      ? `only plain HTTP takes a proxy, since HTTPS_PROXY is not set (${proxyFile})`
      : `pulls, buckets, ACME and OpenID take the proxy ${proxy.host} (${proxyFile})`,
    ...keptProxies.map((name) => `${name} stays ${proxyIn(variables, name)?.host}; set it empty to remove it`),
  ]
}

function certificatesOf(pem: string): readonly X509Certificate[] {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []
  return blocks.map((block) => new X509Certificate(block))
}

/**
 * Adds those that are not public and that the system lacks, each in a file of its own. Answers what was done. Throws
 * SHOAL_BAD_ARGUMENT for `ca`.
 */
export function takeAuthorities({ root, environment, ca }: ProxySources): readonly string[] {
  const notes: string[] = []
  const texts = [certificatesIn(ca ?? '')]
  for (const variable of authorityVariables) {
    try {
      texts.push(certificatesIn(environment[variable] ?? ''))
    } catch (error) {
      if (!badArgument.is(error)) throw error
      notes.push(`${variable} is left out: ${messageOf(error.cause)}`)
    }
  }
  const named = certificatesOf(texts.join('\n'))
  if (named.length === 0) return notes
  const bundle = join(root, systemBundle)
  const trusted = certificatesOf([...rootCertificates, existsSync(bundle) ? certificatesIn(bundle) : ''].join('\n'))
  const known = new Set(trusted.map(({ fingerprint256 }) => fingerprint256))
  for (const certificate of named.filter(({ fingerprint256 }) => !known.has(fingerprint256))) {
    const path = join(
      authorityFolder,
      `${certificate.fingerprint256.replaceAll(':', '').slice(0, 16).toLowerCase()}.pem`,
    )
    if (existsSync(join(root, path))) continue
    writeSettings(join(root, path), certificate.toString(), 0o644)
    notes.push(`the authority ${JSON.stringify(certificate.subject.replaceAll('\n', ', '))} is trusted (${path})`)
  }
  return notes
}
