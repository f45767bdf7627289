// Which annotations close a route, which are only warned of, and which are nobody's business here.
import { deepEqual, match } from 'node:assert/strict'
import { objectionsTo, objectionText } from '../../../../../node/ingress/model/ingress/objections.ts'
import { usersIn } from '../../../../../node/ingress/model/ingress/htpasswd.ts'
import { classOf, ingressOf, secretOf } from '../../../../support/ingress/ingress-site.ts'

type Texts = { readonly [name: string]: string }

const secrets = new Map([
  ['users', secretOf({ auth: 'ann:{PLAIN}x' })],
  ['empty', secretOf({ htpasswd: 'ann:{PLAIN}x' })],
  ['old', secretOf({ auth: 'ann:rqXexS6ZhobKA' })],
  ['mixed', secretOf({ auth: 'ann:rqXexS6ZhobKA\nbob:{PLAIN}x' })],
])
const objections = (annotations: Texts, host = 'web.test') =>
  objectionsTo(ingressOf(annotations, { host }), { classes: [classOf()], secret: (name) => secrets.get(name) })
const closed = (annotations: Texts, host?: string): readonly string[] =>
  objections(annotations, host).map(({ closes }) => closes)
const each = (all: Texts, expected: readonly string[]): void =>
  Object.entries(all).forEach(([name, value]) => deepEqual(closed({ [name]: value }), expected, name))
const passwords = (secret: string): Texts => ({ 'auth-type': 'basic', 'auth-secret': secret })

describe('ingress / model / ingress / objections', () => {
  it('closes for what protects at other proxies', () =>
    each(
      {
        'configuration-snippet': 'deny all;',
        'enable-modsecurity': 'true',
        'auth-proxy-set-headers': 'groups',
        'whitelist-source-ranges': '10.0.0.0/8',
        'nginx.org/basic-auth-secret': 's',
        'nginx.com/jwt-key': 's',
        'nginx.org/limit-req-rate': '1r/s',
        'nginx.org/location-snippets': 'x',
        'nginx.org/policies': 'p',
        'traefik.ingress.kubernetes.io/router.middlewares': 'auth@file',
        'traefik.ingress.kubernetes.io/router.entrypoints': 'internal',
        'ingress.kubernetes.io/auth-type': 'basic',
        'haproxy.org/allow-list': '10.0.0.0/8',
        'haproxy.org/deny-list': '10.0.0.0/8',
        'haproxy.org/auth-type': 'basic-auth',
        'haproxy.org/rate-limit-requests': '5',
        'haproxy-ingress.github.io/oauth': 'oauth2_proxy',
        'haproxy-ingress.github.io/config-backend': 'x',
        'haproxy.router.openshift.io/ip_whitelist': '10.0.0.1',
      },
      ['paths'],
    ))

  it('closes the whole host for what holds for it', () => {
    each(
      {
        'server-snippet': 'x',
        'auth-tls-secret': 'default/ca',
        'traefik.ingress.kubernetes.io/router.tls.options': 'mtls@file',
      },
      ['hosts'],
    )
    deepEqual(closed({ 'nginx.org/mergeable-ingress-type': 'master', 'nginx.org/basic-auth-secret': 's' }), [
      'hosts',
      'nothing',
    ])
  })

  it('closes for a guard whose value cannot be read', () =>
    each(
      {
        'whitelist-source-range': '',
        'allowlist-source-range': '10.0.0.0/8 10.1.0.0/16',
        'denylist-source-range': '10.0.0.0/33',
        'limit-rps': 'ten',
        'auth-url': 'http://a.test/$unknown',
        'auth-secret': 'users',
        'auth-type': 'basic',
        'force-ssl-redirect': 'yes',
        canary: 'maybe',
        'backend-protocol': 'FCGI',
      },
      ['paths'],
    ))

  it('closes for passwords that cannot be had or checked', () => {
    for (const secret of ['gone', 'empty', 'old', 'other/users'])
      deepEqual(closed(passwords(secret)), ['paths'], secret)
    deepEqual(closed({ ...passwords('users'), 'auth-type': 'digest' }), ['paths'])
    deepEqual(closed({ ...passwords('users'), 'ssl-passthrough': 'true' }), ['paths'])
    deepEqual([closed(passwords('default/users')), closed(passwords('mixed'))], [[], ['nothing']])
  })

  it('closes where a client could choose the server that admits it', () => {
    deepEqual(
      ['web.test', '*.web.test', ''].map((host) => closed({ 'auth-url': 'https://$host/oauth2/auth' }, host)),
      [[], ['paths'], ['paths']],
    )
  })

  it('closes also if only one of its rules leaves the host open', () => {
    const ingress = ingressOf({ 'auth-url': 'https://$host/oauth2/auth' }, { host: 'web.test' })
    const rules = [...(ingress.spec?.rules ?? []), { host: '*.web.test' }]
    const found = objectionsTo({ ...ingress, spec: { ...ingress.spec, rules } }, { classes: [classOf()] })
    deepEqual(
      found.map(({ closes }) => closes),
      ['paths'],
    )
  })

  it('warns of all else that is for a proxy', () =>
    each(
      {
        'proxy-buffer-size': '8k',
        'rewrite-targt': '/',
        'proxy-body-size': '8 MB',
        'enable-modsecurity': 'false',
        'auth-cache-key': '$host',
        'nginx.org/hsts': 'true',
        'haproxy.org/check': 'true',
      },
      ['nothing'],
    ))

  it('says nothing of what is so already, or is for others', () =>
    each(
      {
        'proxy-buffering': 'off',
        'proxy-read-timeout': '3600',
        'cert-manager.io/cluster-issuer': 'auth',
        'example.test/auth': 'x',
        'kubernetes.io/ingress.class': 'shoal',
        'traefik.ingress.kubernetes.io/router.entrypoints': 'web, websecure',
      },
      [],
    ))

  it('names the annotation, the cause and what follows', () => {
    match(
      objections(passwords('gone')).map(objectionText).join(),
      /kubernetes\.io\/auth-secret names the Secret gone, which does not exist\. The paths of this Ingress answer 503/,
    )
  })

  it('reads an htpasswd file however it was saved', () => {
    const clean = '# users\nänn:{PLAIN}x:a comment\n\nbob:{PLAIN}y\nbob:{PLAIN}z\n'
    const marked = `\uFEFF${clean.slice('# users\n'.length).replaceAll('\n', ' \r\n')}`
    for (const auth of [clean, marked, Buffer.from(marked, 'utf16le'), Buffer.from(marked, 'utf16le').swap16()]) {
      deepEqual(
        [...usersIn(secretOf({ auth }), false)],
        [
          ['änn', '{PLAIN}x'],
          ['bob', '{PLAIN}y'],
        ],
      )
    }
  })
})
