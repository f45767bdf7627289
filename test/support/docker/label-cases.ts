// Two projects with labels for Traefik, and requests that real Traefik and Shoal must answer alike.
import type { Files } from '../projects/folders.ts'

/** The hash of the password `secret`. */
export const secretHash = '{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ='

/** Port 9091 is a server for forward authentication. The others say what they were asked. */
const nginxConf = `pid /tmp/nginx.pid;
events {}
http {
  access_log off;
  server {
    listen 80;
    listen 81;
    add_header X-Powered-By nginx;
    return 200 "$server_port $request_uri prefix=$http_x_forwarded_prefix user=$http_remote_user
      auth=$http_authorization custom=$http_x_custom";
  }
  server {
    listen 9091;
    add_header Remote-User ada;
    if ($http_cookie = "session=good") { return 200; }
    if ($http_cookie = "session=bad") { return 403 "not for you"; }
    return 302 "https://login.test/?rd=$http_x_forwarded_host$http_x_forwarded_uri&m=$http_x_forwarded_method";
  }
}`

function project(labels: readonly string[], more: object = {}): Files {
  const web = {
    image: 'nginx',
    entrypoint: ['nginx', '-c', '/nginx.conf', '-g', 'daemon off;'],
    volumes: ['./nginx.conf:/nginx.conf:ro'],
    expose: [80],
    labels: ['traefik.enable=true', ...labels.map((label) => `traefik.http.${label}`.replaceAll('$', '$$$$'))],
  }
  return { 'nginx.conf': nginxConf, 'compose.yaml': JSON.stringify({ services: { web }, ...more }) }
}

function router(name: string, rule: string, middlewares = '', more: readonly string[] = []): readonly string[] {
  const options = [`rule=${rule.replaceAll("'", '`')}`, ...(middlewares === '' ? [] : [`middlewares=${middlewares}`])]
  const service = more.some((option) => option.startsWith('service=')) ? [] : ['service=main']
  return [...options, ...service, ...more].map((option) => `routers.${name}.${option}`)
}

/** Traefik's dynamic configuration. */
export const dynamicFile = `http:
  middlewares:
    guarded: { chain: { middlewares: [everybody, staff] } }
    everybody: { ipAllowList: { sourceRange: [0.0.0.0/0, '::/0'] } }
    staff: { basicAuth: { users: ['ada:${secretHash}'], removeHeader: true, headerField: Remote-User } }
`

/** It defines a middleware for the other project. Docker publishes its server, since Traefik is in no container. */
export const loginProject = (address: string): Files =>
  project([
    ...router('login', "Host('login.test')", '', ['service=login']),
    'services.login.loadbalancer.server.port=80',
    `middlewares.sso.forwardauth.address=http://${address}:9091/verify`,
    'middlewares.sso.forwardauth.authResponseHeaders=Remote-User',
  ])

/** The project with most routers. */
export const siteProject = project(
  [
    'services.main.loadbalancer.server.port=80',
    'services.other.loadbalancer.server.port=81',
    ...router('both', "Host('a.test') || Host('b.test')"),
    ...router('admin', "Host('a.test') && (PathPrefix('/admin') || Path('/secret'))", 'password'),
    ...router('api', "Host('a.test') && PathPrefix('/api/v1')", 'strip', ['service=other']),
    ...router('short', "Host('b.test') && Path('/x')", 'password'),
    ...router('urgent', "Host('c.test')", 'password', ['priority=1000']),
    ...router('shadowed', "Host('c.test') && PathPrefix('/open')"),
    ...router('except', "Host('not.test') && !PathPrefix('/metrics')"),
    ...router('private', "Host('slash.test')", 'password'),
    ...router('public', "Host('slash.test') && PathPrefix('/public/')"),
    ...router('lan', "Host('lan.test')", 'everybody@file,lan'),
    ...router('file', "Host('file.test')", 'guarded@file'),
    ...router('sso', "Host('sso.test')", 'sso@docker'),
    ...router('www', "Host('www.test') || Host('www.www.test')", 'bare'),
    ...router('headers', "Host('headers.test')", 'headers'),
    ...router('paths', "Host('paths.test')", 'replace,add'),
    ...router('plain', "Host('tls.test')", 'https', ['entrypoints=web']),
    ...router('secure', "Host('tls.test')", 'password', ['entrypoints=websecure', 'tls=true']),
    ...router('unknown', "Host('unknown.test')", 'missing@file'),
    `middlewares.password.basicauth.users=ada:${secretHash}`,
    'middlewares.strip.stripprefix.prefixes=/api/v1',
    'middlewares.lan.ipallowlist.sourcerange=192.0.2.0/24, 203.0.113.7',
    'middlewares.bare.redirectregex.regex=^(https?)://www\\.(?P<rest>www.*)',
    'middlewares.bare.redirectregex.replacement=${1}://${rest}',
    'middlewares.bare.redirectregex.permanent=true',
    'middlewares.headers.headers.customrequestheaders.X-Custom=set',
    'middlewares.headers.headers.customresponseheaders.X-Powered-By=',
    'middlewares.headers.headers.framedeny=true',
    'middlewares.headers.headers.stsseconds=60',
    'middlewares.headers.headers.accesscontrolalloworiginlist=https://a.test',
    'middlewares.replace.replacepathregex.regex=^/old/(.*)',
    'middlewares.replace.replacepathregex.replacement=/new/$1',
    'middlewares.add.addprefix.prefix=/base',
    'middlewares.https.redirectscheme.scheme=https',
  ],
  { 'x-shoal': { traefik_files: '../dynamic.yaml' } },
)

/** The arguments of curl, the status under Traefik, and that under Shoal if it is another. */
export type LabelRequest = readonly [args: string, status: number, underShoal?: number]

/** See the head of this file. */
export const labelRequests: readonly LabelRequest[] = [
  ['http://a.test/page?q=1', 200],
  ['http://b.test/admin', 200],
  ['http://nobody.test/', 404],
  ['http://a.test/admin', 401],
  ['http://a.test/admin.php', 401],
  ['http://a.test/%61dmin', 401],
  ['http://a.test/Admin', 200],
  ['http://a.test/admin/users -u ada:secret', 200],
  ['http://a.test/admin/users -u ada:wrong', 401],
  ['http://a.test/secret', 401],
  ['http://a.test/secret/more', 200],
  ['http://a.test/api/v1', 200],
  ['http://a.test/api/v1/users?page=2', 200],
  ['http://a.test/api/v1/a%2Fb', 200],
  ['http://a.test/api/v12', 200],
  // Its rule is shorter than that of the whole host.
  ['http://b.test/x', 200],
  ['http://c.test/open', 401],
  ['http://not.test/', 200],
  ['http://not.test/metrics', 404],
  ['http://slash.test/public/a', 200],
  ['http://slash.test/public', 401],
  ['http://lan.test/', 403],
  ['http://lan.test/ -H X-Forwarded-For:192.0.2.1', 403],
  ['http://file.test/', 401],
  ['http://file.test/ -u ada:secret -H Remote-User:root', 200],
  ['http://sso.test/page?a=b', 302],
  ['http://sso.test/page -X POST', 302],
  ['http://sso.test/ -b session=bad', 403],
  ['http://sso.test/ -b session=good -H Remote-User:root', 200],
  ['http://www.test/', 200],
  ['http://www.www.test/a?b', 301],
  ['http://www.www.test/a -X POST', 308],
  ['http://headers.test/ -H X-Custom:own -H Origin:https://a.test', 200],
  ['http://headers.test/ -H Origin:https://b.test', 200],
  ['http://paths.test/old/a?b', 200],
  ['http://paths.test/other', 200],
  ['http://tls.test/a?b', 302, 308],
  ['https://tls.test/', 401],
  ['https://tls.test/ -u ada:secret', 200],
  ['http://unknown.test/', 404, 503],
]
