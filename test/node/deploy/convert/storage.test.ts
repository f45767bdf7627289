// Volumes, bound paths, configs and secrets: what is written is kept, or the writing fails, or the project is refused.
import { deepEqual, equal, match, ok, throws } from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { readBound } from '../../../../node/deploy/compose/disk.ts'
import type { ConvertOptions } from '../../../../node/deploy/convert/types.ts'
import type { Volume } from '../../../../node/objects/generated/core-v1.ts'
import { type Converted, converted, type Files, projectFolder } from '../../../support/projects/folders.ts'

type Others = Exclude<Files, string>

const large = 'x'.repeat(2 ** 20 + 1)
const refuses = (convert: () => unknown, message: RegExp): void =>
  throws(convert, { code: 'SHOAL_PROJECT_REFUSED', message })
const mounting = (volumes: string, files: Others = {}, options?: ConvertOptions): Converted =>
  converted({ 'compose.yaml': `services: { web: { image: a, volumes: [${volumes}] } }`, ...files }, options)

function volumeAt(result: Converted, target: string, service = 'web'): Volume | undefined {
  const mount = result.container(service).volumeMounts?.find(({ mountPath }) => mountPath === target)
  return result.pod(service).volumes?.find(({ name }) => name === mount?.name)
}

const claimAt = (result: Converted, target: string, service?: string): string | undefined =>
  volumeAt(result, target, service)?.persistentVolumeClaim?.claimName

const withVolume = (definition: string): Converted =>
  converted({
    'compose.yaml': `services:\n  web: { image: a, volumes: ["data:/data"] }\nvolumes:\n  data:\n    ${definition}\n`,
  })

describe('deploy / convert / storage', () => {
  it('asks for copies by annotations, which a claim that exists can get too', () => {
    const plain = withVolume('x-shoal: {}').one('PersistentVolumeClaim', 'data')
    const copied = withVolume(
      'x-shoal: { copies: 2, copy_every: 1m30s, copy_to_bucket: yes, come_back_after: 10m }',
    ).one('PersistentVolumeClaim', 'data')
    deepEqual(copied.metadata.annotations, {
      ...plain.metadata.annotations,
      'shoal.dev/copies': '2',
      'shoal.dev/copy-every': '90s',
      'shoal.dev/copy-to-bucket': 'true',
      'shoal.dev/come-back-after': '10m',
    })
    deepEqual(copied.spec, plain.spec)
  })

  it('refuses wrong values of copies with their line', () => {
    const wrong = [
      ['copies: true', /copies.*must be a number of other nodes from 0 to 5, not "true"/],
      ['copies: 6', /from 0 to 5/],
      ['copies: [2]', /single value/],
      ['copy_every: 5', /copy_every.*must be a time from 10s to 30d/],
      ['copy_every: 500ms', /not "500ms"/],
      ['come_back_after: soon', /never, or a time/],
      ['copy_to_bucket: s3://a', /true or false/],
      ['copys: 2', /no such key/],
    ] as const
    for (const [line, message] of wrong) {
      throws(() => withVolume(`x-shoal:\n      ${line}`), { message }, line)
      throws(() => withVolume(`x-shoal:\n      ${line}`), { message: /compose\.yaml:6/ }, line)
    }
  })

  it('refuses copies of what is no volume of Shoal, and warns of settings without copies', () => {
    refuses(
      () => withVolume('{ external: true, x-shoal: { copies: 1 } }'),
      /kubectl annotate pvc .* data shoal.dev\/copies/,
    )
    refuses(
      () => withVolume('{ driver_opts: { type: tmpfs }, x-shoal: { copies: 1 } }'),
      /only volumes that Shoal makes/,
    )
    match(
      JSON.stringify(withVolume('x-shoal: { come_back_after: 10m }').warnings),
      /no effect unless the volume has copies/,
    )
  })

  it('runs one Pod at a time on a volume, also after a Pod was deleted', () => {
    const result = mounting('/state')
    deepEqual(result.one('Deployment', 'web').spec?.strategy, { type: 'Recreate' })
    const [term] = result.pod('web').affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []
    const { key = '', values } = term?.labelSelector?.matchExpressions?.[0] ?? {}
    deepEqual([result.one('Deployment', 'web').spec?.template.metadata?.labels?.[key]], values)
  })

  it('lets two Pods overlap on a volume if the file says so, but never two databases', () => {
    const of = (image: string, deploy: string): Converted =>
      converted(`services: { web: { image: ${image}, volumes: [/files], deploy: { ${deploy} } } }`)
    const startFirst = 'update_config: { order: start-first }'
    deepEqual(
      [of('app', startFirst), of('mysql', startFirst)].map(
        (result) => result.one('Deployment', 'web').spec?.strategy?.type,
      ),
      ['RollingUpdate', 'Recreate'],
    )
    refuses(() => of('mysql', 'replicas: 2'), /two databases on the same files/)
    refuses(() => of('app', 'mode: global'), /lies on one machine/)
  })

  it('gives a database without a volume the one that Docker would give it, and none to its client', () => {
    const result = converted(
      'services: { a: { image: "postgres:16" }, b: { image: postgres }, c: { image: postgres, command: psql }, d: { image: bitnami/mongodb } }',
    )
    deepEqual(result.names('PersistentVolumeClaim'), ['a-var-lib-postgresql-data', 'b-var-lib-postgresql'])
    match(result.warnings.join(), /services.d.image: this database has no volume/)
  })

  it('keeps the files of a database that no mount holds, whatever else is mounted', () => {
    const claims = (keys: string, Dockerfile = ''): readonly string[] =>
      converted({ 'compose.yaml': `services: { db: { ${keys} } }`, Dockerfile, 'a.crt': 'a' }).names(
        'PersistentVolumeClaim',
      )
    const below = 'environment: [PGDATA=/var/lib/postgresql/data/pg]'
    deepEqual(claims(`image: "postgres:16", ${below}`), ['db-var-lib-postgresql-data'])
    deepEqual(claims(`image: "postgres:16", ${below}, volumes: [/var/lib/postgresql/data/pg]`), [
      'db-var-lib-postgresql-data-pg',
    ])
    deepEqual(claims('image: "postgres:18", volumes: ["./a.crt:/var/lib/postgresql/a.crt:ro"]'), [
      'db-var-lib-postgresql',
    ])
    deepEqual(claims('image: "postgres:18", volumes: [/var/lib/postgresql/18]'), ['db-var-lib-postgresql-18'])
    deepEqual(claims('image: "mysql@sha256:00"'), ['db-var-lib-mysql'])
    deepEqual(claims('build: .', 'ARG V=16\nFROM postgres:$V AS base\nFROM base\nCOPY a.crt /'), [
      'db-var-lib-postgresql-data',
    ])
    deepEqual(claims('build: .', 'FROM postgres\nCMD ["backup"]'), [])
  })

  it('keeps services on one machine that share volumes, also by way of a third', () => {
    const result = converted(`
services: { a: { image: a, volumes: ["x:/x"] }, b: { image: a, volumes: ["y:/y"] }, c: { image: a, volumes: ["x:/x", "y:/y"] }, d: { image: a, volumes: [/z] } }
volumes: { x:, y: }`)
    const together = (service: string): unknown =>
      result.pod(service).affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.[0]?.labelSelector
        ?.matchExpressions?.[0]?.values
    deepEqual(['a', 'b', 'd'].map(together), [['a', 'b', 'c'], ['a', 'b', 'c'], undefined])
  })

  it('refuses volumes whose data would be elsewhere than the file says', () => {
    const of = (volumes: string, options?: ConvertOptions) => (): Converted =>
      converted(`services: { a: { image: a, volumes: ["a_b:/x", "a-b:/y"] } }\nvolumes: { ${volumes} }`, options)
    refuses(of('a_b:, a-b: '), /is the PersistentVolumeClaim a-b already/)
    refuses(of('a_b: { name: x, driver: rexray }, a-b: '), /volumes.a_b.driver: the data would not be where this says/)
    refuses(of('a_b: { name: x, external: true }, a-b: ', { claims: new Set() }), /has no PersistentVolumeClaim x/)
  })

  it('fills an empty volume, leaves a used one alone, and begins again where it was cut off', () => {
    const [shell = '', ...script] = mounting('/state').pod('web').initContainers?.[0]?.command ?? []
    const folder = projectFolder({
      'image/.hidden': 'new',
      'image/file': 'new',
      'empty/lost+found/': '',
      'used/.mine': '',
      'cut/.being-filled': '',
      'cut/file': 'ne',
    })
    const triples = ['empty', 'used', 'cut'].flatMap((volume) => ['image', join(folder, 'image'), join(folder, volume)])
    equal(spawnSync(shell, [...script, 'image', join(folder, 'missing'), join(folder, 'empty'), ...triples]).status, 0)
    deepEqual(
      ['empty', 'used', 'cut'].map((volume) => readdirSync(join(folder, volume)).sort()),
      [['.hidden', 'file', 'lost+found'], ['.mine'], ['.hidden', 'file']],
    )
    equal(readFileSync(join(folder, 'cut/file'), 'utf8'), 'new')
    equal(
      converted('services: { web: { image: a, volumes: ["x:/x:nocopy"] } }\nvolumes: { x: }').pod('web').initContainers,
      undefined,
    )
  })

  it('sends bound files byte for byte, with their modes and with room for mounts within', () => {
    const result = mounting('"./app:/app:ro", /app/cache', {
      'app/a.conf': '\uFEFF$a\r\n',
      'app/bin/run.sh': '#!',
      'app/logo.png': Uint8Array.of(137, 0),
    })
    const { name, items = [] } = volumeAt(result, '/app')?.configMap ?? {}
    const { data = {}, binaryData, immutable } = result.one('ConfigMap', name)
    deepEqual(
      items.map(({ path, mode }) => [path, mode]),
      [
        ['a.conf', 0o644],
        ['logo.png', 0o644],
        ['bin/run.sh', 0o755],
        ['cache/.mount-point', 0o644],
      ],
    )
    deepEqual([data['a.conf'], binaryData, immutable], ['\uFEFF$a\r\n', { 'logo.png': 'iQA=' }, true])
  })

  it('does not pass over a bound file whose name is not UTF-8', () => {
    const folder = projectFolder({ 'index.html': 'hello' })
    writeFileSync(Buffer.from(`${folder}/caf\xe9`, 'latin1'), 'menu')
    match(JSON.stringify(readBound(folder)), /has a file whose name is not UTF-8: caf/)
  })

  it('puts bound keys and env files into Secrets', () => {
    const result = mounting('"./tls:/tls:ro", "./.env:/.env:ro"', {
      'tls/a.pem': '-----BEGIN PRIVATE KEY-----',
      '.env': 'A=1',
    })
    deepEqual([result.all('Secret').length, result.all('ConfigMap').length], [2, 0])
    for (const name of ['.pgpass', '.netrc', '.npmrc'])
      deepEqual(mounting(`"./${name}:/a:ro"`, { [name]: 'a' }).names('ConfigMap'), [], name)
  })

  it('sends what is too large for a ConfigMap in an image', () => {
    const result = mounting('"./site:/site:ro", "./geo.mmdb:/geo:ro"', { 'site/video': large, 'geo.mmdb': large })
    deepEqual(
      result.conversion.builds.map(({ dockerfileInline }) => dockerfileInline?.split('\n')[1]),
      ['COPY [".","/files/"]', 'COPY ["geo.mmdb","/files/"]'],
    )
    deepEqual(
      result.container('web').volumeMounts?.map(({ readOnly, subPath }) => [readOnly, subPath]),
      [
        [true, undefined],
        [true, 'geo.mmdb'],
      ],
    )
    equal(result.pod('web').initContainers?.length, 2)
    refuses(() => mounting('"./a[1]:/a:ro"', { 'a[1]': large }), /rename it/)
  })

  it('keeps bound data in a claim, whatever appears in the local folder later', () => {
    equal(claimAt(mounting('"./pg:/pg"'), '/pg'), 'folder-pg')
    equal(claimAt(mounting('"./pg:/pg"', { 'pg/.gitkeep': '' }), '/pg'), 'folder-pg')
    for (const content of ['small', large])
      equal(
        claimAt(mounting('"./pg:/pg"', { 'pg/file': content }, { claims: new Set(['folder-pg']) }), '/pg'),
        'folder-pg',
      )
    equal(claimAt(mounting('"./app.db:/app.db"', { 'app.db': 'rows' }), '/app.db'), 'folder-app-db')
    equal(
      claimAt(mounting('{ type: bind, source: x, target: /x, x-shoal: { data: true } }', { 'x/file': 'a' }), '/x'),
      'folder-x',
    )
    equal(claimAt(mounting('"./data:/data"', { 'data/file': large }), '/data'), 'folder-data')
  })

  it('keeps a bound file in its claim when the local one is no longer empty', () => {
    const bind = '"./acme.json:/acme.json"'
    const claims = new Set(mounting(bind, { 'acme.json': '' }).names('PersistentVolumeClaim'))
    equal(claimAt(mounting(bind, { 'acme.json': '{}' }, { claims }), '/acme.json'), 'folder-acme-json')
  })

  it('says that manifests lack the large files of a data folder', () => {
    const warnings = (...claims: readonly string[]): readonly string[] =>
      mounting(
        '{ type: bind, source: x, target: /x, x-shoal: { data: true } }',
        { 'x/file': large },
        { claims: new Set(claims) },
      ).warnings
    match(warnings().join(), /only `shoal deploy` copies .\/x; with kubectl the volume folder-x starts empty/)
    deepEqual(warnings('folder-x'), [])
  })

  it('lets a container not write where nothing would be kept', () => {
    const result = mounting('"./db:/docker-entrypoint-initdb.d"', { 'db/init.sql': 'a' })
    deepEqual(
      result.container('web').volumeMounts?.map(({ readOnly }) => readOnly),
      [true],
    )
    match(result.warnings.join(), /cannot change .\/db/)
  })

  it('shows a data folder, and what is in it, to all that bind it', () => {
    const result = converted(
      'services: { web: { image: a, volumes: ["./data:/data"] }, other: { image: a, volumes: ["./data/up:/up:ro"] } }',
    )
    deepEqual(
      [claimAt(result, '/up', 'other'), result.container('other').volumeMounts?.[0]?.subPath],
      ['folder-data', 'up'],
    )
  })

  it('leaves out sources that the Dockerfile has copied there, and sends those that it has not', () => {
    const of = (copied: string): Converted =>
      converted({
        'compose.yaml': 'services: { web: { build: ., volumes: [".:/app", /app/node_modules] } }',
        Dockerfile: `FROM a\nWORKDIR /app\nCOPY --chown=1 ${copied} ./`,
      })
    deepEqual([of('.').pod('web').volumes, of('.').warnings.length], [undefined, 1])
    const sent = of('package*.json yarn.lock')
    deepEqual(
      sent.container('web').volumeMounts?.map(({ mountPath }) => mountPath),
      ['/app', '/app/node_modules'],
    )
    deepEqual(
      [sent.names('PersistentVolumeClaim'), sent.pod('web').initContainers?.[0]?.args?.[1]],
      [[], '/app/node_modules'],
    )
  })

  it('leaves out the socket of Docker', () =>
    equal(mounting('"/var/run/docker.sock:/s"').pod('web').volumes, undefined))

  it('holds a service on its machine if it keeps data in a path of that', () => {
    deepEqual(
      [mounting('"/srv/a:/a"'), mounting('"/etc/localtime:/a:ro"')].map((result) =>
        result.names('PersistentVolumeClaim'),
      ),
      [['machine'], []],
    )
    deepEqual(volumeAt(mounting('"/srv/a:/a"'), '/a')?.hostPath, { path: '/srv/a' })
  })

  it('says that it makes a missing path of the machine, although the file forbids it', () => {
    match(
      mounting('{ type: bind, source: /mnt/a, target: /a, bind: { create_host_path: false } }').warnings.join(),
      /create_host_path: has no effect/,
    )
  })

  it('mounts configs and secrets as single files', () => {
    const result = converted({
      'compose.yaml': `
services: { web: { image: a, secrets: [{ source: s, mode: 0400 }], configs: [{ source: c, target: /etc/c.conf }] } }
secrets: { s: { file: s.txt } }
configs: { c: { content: "a$$b" } }`,
      's.txt': 'hush\n',
    })
    const { secretName, items } = volumeAt(result, '/run/secrets/s')?.secret ?? {}
    deepEqual(
      [result.one('Secret', secretName).data, items],
      [{ s: btoa('hush\n') }, [{ key: 's', path: 's', mode: 0o400 }]],
    )
    deepEqual(result.one('ConfigMap', volumeAt(result, '/etc/c.conf')?.configMap?.name).data, { 'c.conf': 'a$b' })
    ok(result.container('web').volumeMounts?.every(({ subPath }) => subPath !== undefined))
  })
})
