// Names, hosts, published ports and networks: who can reach a service, and who cannot.
import { deepEqual, equal, match, throws } from 'node:assert/strict'
import { imageProject } from '../../../../node/deploy/compose/project.ts'
import type { ConvertOptions } from '../../../../node/deploy/convert/types.ts'
import { Converted, converted } from '../../../support/projects/folders.ts'

const web = (keys: string, options?: ConvertOptions): Converted =>
  converted(`services: { web: { image: a, ${keys} } }`, options)
const refuses = (convert: () => unknown, message: RegExp): void =>
  throws(convert, { code: 'SHOAL_PROJECT_REFUSED', message })
const webPort = (result: Converted, service = 'web'): number | undefined =>
  result.container(service).ports?.find(({ name }) => name === 'http')?.containerPort
const host = { hosts: ['shop.example.org'] }

describe('deploy / convert / network', () => {
  it('puts the HTTP options on the Ingress alone, and names a wrong one', () => {
    const result = web(
      'x-shoal: { compression: yes, hsts: max-age=60, request_id: false, access_log: with-query }',
      host,
    )
    deepEqual(result.all('Ingress')[0]?.metadata.annotations, {
      'shoal.dev/compression': 'true',
      'shoal.dev/hsts': 'max-age=60',
      'shoal.dev/request-id': 'false',
      'shoal.dev/access-log': 'with-query',
    })
    deepEqual(result.all('Deployment'), web('', host).all('Deployment'))
    throws(() => web('x-shoal: { hsts: 1 }', host), /hsts.*max-age/)
  })

  it('limits ports and hosts by x-shoal.allow, with a Service for each limit', () => {
    const own = (port: number, allow: string): string =>
      `{ published: ${port}, target: ${port}, x-shoal: { allow: ${allow} } }`
    const result = web(
      `x-shoal: { allow: site }, ports: ['8080:80', ${own(22, '[192.0.2.7, "2001:DB8::1/64"]')}, ${own(25, 'all')}]`,
      host,
    )
    const published = result.all('Service').filter(({ spec }) => spec?.type === 'LoadBalancer')
    deepEqual(
      published.map(({ metadata, spec }) => [
        metadata.name,
        spec?.loadBalancerSourceRanges,
        metadata.annotations?.['shoal.dev/allow-site'],
      ]),
      [
        ['web-published', ['127.0.0.1/32'], 'true'],
        ['web-published-tcp-22', ['192.0.2.7/32', '2001:db8::/64'], undefined],
        ['web-published-tcp-25', undefined, undefined],
      ],
    )
    deepEqual(result.one('Ingress', 'web').metadata.annotations, {
      'nginx.ingress.kubernetes.io/allowlist-source-range': '127.0.0.1/32',
      'shoal.dev/allow-site': 'true',
      'shoal.dev/dns': 'private',
    })
    const { metadata, spec } = result.one('NetworkPolicy', 'web')
    deepEqual(metadata.annotations, { 'shoal.dev/ip-blocks-exclude-pods': 'true' })
    const rules = spec?.ingress?.slice(1).map(({ from, ports }) => [from?.length, ports?.map(({ port }) => port)])
    deepEqual(rules, [
      [undefined, [25]],
      [2, ['http', 80, 22]],
    ])
  })

  it('refuses a limit that is empty, misspelt or would not hold', () => {
    for (const empty of ['""', '[]', 'null']) throws(() => web(`x-shoal: { allow: ${empty} }`), /allow.*is empty/)
    for (const wrong of ['lan', '192.0.2.0/33']) throws(() => web(`x-shoal: { allow: ${wrong} }`), /must be site, all/)
    throws(() => web('x-shoal: { allow: [all, site] }'), /cannot list all/)
    for (const port of ['80', '"192.0.2.1:81:80"', '{ published: 81, target: 80, mode: host }'])
      refuses(() => web(`x-shoal: { allow: site }, ports: [${port}]`), /needs a port with a number/)
    refuses(() => web('x-shoal: { allow: site }, network_mode: host'), /cannot limit a service in the host's network/)
    refuses(() => web('ports: [{ published: 80, target: 80, x-shoal: { allow: site } }]', host), /on the service/)
  })

  it('does not give the host to a service because it has a limit', () => {
    const db = "db: { image: a, ports: ['5432:5432'], x-shoal: { allow: site } }"
    deepEqual(converted(`services: { ${db}, web: { image: a, ports: ['80:80'] } }`, host).names('Ingress'), ['web'])
  })

  it('has a headless Service for each name, so that every port is reached in any Kubernetes', () => {
    const result = converted(
      'services: { My_DB: { image: a, container_name: pg, networks: { default: { aliases: [db.internal] } } } }',
    )
    deepEqual(
      result
        .all('Service')
        .map(({ metadata, spec }) => [metadata.name, spec?.clusterIP, metadata.annotations?.['shoal.dev/other-names']]),
      [
        ['my-db', 'None', 'my_db'],
        ['pg', 'None', undefined],
        ['db-internal', 'None', 'db.internal'],
        ['my-db-ip', undefined, undefined],
      ],
    )
    equal(result.one('Service', 'pg').metadata.annotations?.['shoal.dev/address-of'], 'my-db-ip')
    deepEqual(web('deploy: { endpoint_mode: dnsrr }').names('Service'), ['web'])
    match(
      converted('services: { a: { image: a, hostname: b }, b: { image: a } }').warnings.join(),
      /its name b leads to b alone/,
    )
  })

  it('lets a healthcheck reach its own container by the name of its service', () => {
    deepEqual(web('scale: 2, healthcheck: { test: "curl http://web:80" }').pod('web').hostAliases, [
      { ip: '127.0.0.1', hostnames: ['web'] },
    ])
  })

  it('serves a host by a plain Ingress', () => {
    const result = new Converted(imageProject('acme/shop:2'), { hosts: ['https://Shöp.example.org/'], port: 3000 })
    deepEqual(result.one('Ingress', 'shop').spec, {
      rules: [
        {
          host: 'xn--shp-tna.example.org',
          http: {
            paths: [
              { path: '/', pathType: 'Prefix', backend: { service: { name: 'shop-http', port: { name: 'http' } } } },
            ],
          },
        },
      ],
    })
    deepEqual(
      [webPort(result, 'shop'), result.conversion.ports, result.warnings, result.names('NetworkPolicy')],
      [3000, [], [], []],
    )
    for (const wrong of ['a b', 'a.example.org:8080', '192.0.2.1', ''])
      refuses(() => web('', { hosts: [wrong] }), /is not a host name/)
  })

  it('finds the service and the port behind --host, or asks', () => {
    const stack =
      'services: { db: { image: a, ports: ["5432:5432"] }, web: { image: a, ports: ["9229:9229", "81:3000"], depends_on: [db] } }'
    deepEqual([converted(stack, host).conversion.hosts[0]?.service, webPort(converted(stack, host))], ['web', 3000])
    equal(converted(stack, { hosts: ['db=a.example.org'] }).conversion.hosts[0]?.service, 'db')
    equal(webPort(converted({ Dockerfile: 'FROM a\nEXPOSE 4000' }, host), 'shop'), 4000)
    refuses(() => converted('services: { a: { image: a }, b: { image: a } }', host), /--host: may mean a or b/)
    refuses(() => web('expose: [1, 2]', host), /web has the ports 1, 2/)
    refuses(() => web('', { port: 80 }), /--port: belongs to/)
  })

  it('publishes ports on every peer, and leaves 80 and 443 to Ingress if the project has a host', () => {
    const result = web('ports: ["80:3000", "2222:22", "443:443"]', host)
    const { metadata, spec } = result.one('Service', 'web-published')
    deepEqual(
      [metadata.annotations, spec?.type, spec?.ports],
      [
        { 'shoal.dev/on-peers': 'true' },
        'LoadBalancer',
        [{ name: 'tcp-2222', protocol: 'TCP', port: 2222, targetPort: 22 }],
      ],
    )
    equal(result.warnings.length, 1)
    equal(new Converted(imageProject('nginx'), { port: 80 }).conversion.ports[0]?.through, 'nginx-published')
    refuses(
      () => converted('services: { a: { image: a, ports: ["1:1"] }, b: { image: a, ports: ["1:2"] } }'),
      /1\/tcp is published by services.a.ports too/,
    )
  })

  it('keeps the ways to the old Pod open when a service gets a host', () => {
    const [before, after] = [web('ports: ["81:3000"]'), web('ports: ["81:3000"]', host)]
    for (const name of before.names('Service')) deepEqual(after.one('Service', name), before.one('Service', name))
    deepEqual(
      after.one('NetworkPolicy', 'web').spec?.ingress?.[1]?.ports?.map(({ port }) => port),
      ['http', 3000],
    )
  })

  it('opens a port of 127.0.0.1 to nobody else', () => {
    const local = web('ports: ["127.0.0.1:81:80"]')
    deepEqual(local.container('web').ports, [
      { name: 'tcp-80', containerPort: 80, protocol: 'TCP', hostPort: 81, hostIP: '127.0.0.1' },
    ])
    deepEqual(
      [local.names('Service'), local.one('NetworkPolicy', 'web').spec?.ingress],
      [['web', 'web-ip'], [{ from: [{ podSelector: {} }] }]],
    )
    equal(local.one('Deployment', 'web').spec?.strategy?.type, 'Recreate')
    for (const result of [web('ports: ["127.0.0.1:81:80"]', host), web('ports: ["127.0.0.1::80"]')])
      deepEqual(result.conversion.ports, [])
  })

  it('refuses to serve a host without the guard that its labels ask for', () => {
    refuses(() => web('labels: [traefik.http.routers.a.middlewares=login]', host), /may guard the service/)
  })

  it('lets in those that share a network, inactive ones too, and everybody at a host or a published port', () => {
    const result = converted(`
services:
  web: { image: a, networks: [front], x-shoal: { host: a.example.org, port: 3000 }, ports: ["53:53/udp"], expose: [9] }
  api: { image: a, networks: [front, back] }
  db: { image: a, networks: [back], ports: ["5432:5432"] }
  tool: { image: a, networks: [back], profiles: [tools] }
  none: { image: a, network_mode: none }
networks: { front:, back: { internal: true } }`)
    const policy = (name: string) => result.one('NetworkPolicy', name).spec
    const admitted = (name: string): unknown =>
      policy(name)?.ingress?.map(({ from, ports }) => ports ?? from?.[0]?.podSelector?.matchExpressions?.[0]?.values)
    deepEqual(admitted('web'), [
      ['api', 'web'],
      [
        { protocol: 'TCP', port: 'http' },
        { protocol: 'TCP', port: 3000 },
        { protocol: 'UDP', port: 53 },
      ],
    ])
    deepEqual(
      [admitted('api'), admitted('db'), admitted('none')],
      [[['api', 'db', 'tool', 'web']], [['api', 'db', 'tool']], undefined],
    )
    deepEqual(
      ['api', 'db', 'none'].map((name) => [
        policy(name)?.policyTypes?.includes('Egress'),
        policy(name)?.egress?.length,
      ]),
      [
        [false, undefined],
        [true, 2],
        [true, undefined],
      ],
    )
    deepEqual(
      result.conversion.ports.map(({ service }) => service),
      ['web'],
    )
  })

  it('joins an external network with the project that has named it', () => {
    const of = (network: string): Converted =>
      converted(`services: { web: { image: a, networks: [n] } }\nnetworks: { n: ${network} }`)
    const admitted = of('{ name: proxy }').one('NetworkPolicy', 'web').spec?.ingress?.[0]?.from?.[1]
    deepEqual(admitted, {
      namespaceSelector: {},
      podSelector: { matchLabels: { 'network.shoal.dev/proxy': 'member' } },
    })
    equal(
      of('{ name: proxy, external: true }').one('Deployment', 'web').spec?.template.metadata?.labels?.[
        'network.shoal.dev/proxy'
      ],
      'member',
    )
  })
})
