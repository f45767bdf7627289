// Folders of the machines: who may share one, and the line that makes a volume of it.
import { deepEqual, doesNotMatch, equal, match, throws } from 'node:assert/strict'
import type { ConvertOptions } from '../../../../node/deploy/convert/types.ts'
import { storageChanges } from '../../../../node/deploy/history/plan.ts'
import { writersIn } from '../../../../node/deploy/rollout/other-projects.ts'
import { converted } from '../../../support/projects/folders.ts'

const service = (image: string, mount: string, more = '', name = 'app'): string =>
  `services:\n  ${name}: { image: "${image}", volumes: [${mount}], ${more} }\n`
const bind = (extension: string, source = '/srv/db'): string =>
  `{ type: bind, source: ${source}, target: /data, x-shoal: { ${extension} } }`
const on = (machine: string): string => `deploy: { placement: { constraints: [node.hostname==${machine}] } }`
const objectsOf = (file: string) => converted(file).conversion.objects

function beside(other: string, own: string, options: ConvertOptions = {}): string {
  const otherWriters = objectsOf(other).flatMap((object) => writersIn(object))
  return converted(own, { otherWriters, ...options }).warnings.join('\n')
}

describe('deploy / convert / host folders', () => {
  const redis = service('redis:7', '/srv/db:/data')

  it('refuses the same program on the folder of another project', () => {
    const nfs = 'volumes: { d: { driver_opts: { type: nfs, o: addr=nas, device: ":/db" } } }'
    for (const [other, own] of [
      [redis, service('docker.io/library/redis:8', '/srv/x/../db/:/other', '', 'cache')],
      [redis, service('redis', '/srv/db/part:/data/part')],
      [
        redis,
        `${service('redis', 'd:/data')}volumes: { d: { driver_opts: { type: none, o: bind, device: /srv/db } } }`,
      ],
      [service('redis', '/srv/db:/data', on('a')), redis],
      [service('mysql', '/srv/db:/var/lib/mysql'), service('mariadb', '/srv/db:/var/lib/mysql', '', 'db')],
      [service('shoal.internal/shop/app@sha256:0', '/srv/db:/data'), service('node', '/srv/db:/data')],
      [service('redis', 'd:/data') + nfs, service('redis', 'd:/data') + nfs],
    ] as const)
      throws(() => beside(other, own), /compose.yaml:2: .*app of the project shop runs the same program/, own)
  })

  it('guards a database in a folder of the system too, but offers no volume for it', () => {
    const postgres = service('postgres', '/run/media/disk/db:/var/lib/postgresql/data')
    throws(() => beside(postgres, postgres), /runs the same program/)
    match(beside(redis, postgres), /is in no backup without --host-folders$/m)
    const moved = converted(postgres.replace('/run/media', '/mnt')).conversion
    match(storageChanges(moved, objectsOf(postgres)).join(), /in place of \/run\/media/)
  })

  it('names other sharing, and sharing that is deployed already', () => {
    match(
      beside(service('jellyfin', '/media:/media'), service('sonarr', '/media:/media')),
      /\/media is shared with app/,
    )
    match(beside(redis, service('redis', '/srv/db/staging:/data')), /is shared with/)
    match(beside(redis, redis, { live: objectsOf(redis) }), /runs the same program/)
  })

  it('refuses a deployed project that moves to the machine of the other one', () => {
    const onA = service('redis', '/srv/db:/data', on('a'))
    const live = objectsOf(service('redis', '/srv/db:/data', on('b')))
    for (const own of [onA, redis]) throws(() => beside(onA, own, { live }), /runs the same program/)
    match(beside(onA, onA, { live: objectsOf(onA) }), /runs the same program/)
  })

  it('says nothing of what is intended, only read, or elsewhere', () => {
    for (const [other, own] of [
      [redis, service('redis', bind('shared: true'))],
      [redis, service('redis', '/srv/db:/data:ro')],
      [redis, service('redis', '/srv/db2:/data')],
      [service('redis', '/srv/db:/data', on('a')), service('redis', '/srv/db:/data', on('b'))],
      [service('redis', '/etc/localtime:/etc/localtime'), service('redis', '/etc/localtime:/etc/localtime')],
    ] as const)
      doesNotMatch(beside(other, own), /of the project/, own)
  })

  it('offers a line that works, also for an odd path and with copies', () => {
    const warnings = converted(service('redis', '"/srv/my, $$files/db:/data"')).warnings.join('\n')
    const [, line = ''] = /has no copy and is in no backup.*write: (.*)/.exec(warnings) ?? []
    const result = converted(`${service('redis', line)}volumes: { app-db: { x-shoal: { copies: 2 } } }`, { live: [] })
    const { annotations = {} } = result.one('PersistentVolumeClaim', 'app-db').metadata
    deepEqual([annotations['shoal.dev/import-from'], annotations['shoal.dev/copies']], ['/srv/my, $files/db', '2'])
    equal(
      result.pod('app').volumes?.some(({ hostPath }) => hostPath !== undefined),
      false,
    )
  })

  it('refuses a volume that could not get the data', () => {
    const live = objectsOf(`${service('redis', 'db:/data')}volumes: { db: }`)
    const moved = service('redis', bind('volume: db'))
    throws(() => converted(moved, { live }), /exists already, and its data is not overwritten/)
    throws(() => converted(`${moved}volumes: { db: { external: true } }`), /without external/)
    throws(
      () => converted(service('redis', bind('volume: new')), { live: objectsOf(moved) }),
      /already takes the place/,
    )
    throws(() => converted(service('redis', bind('volume: db', './db'))), /only to a bind of an absolute path/)
    throws(() => converted(service('redis', bind('volume: db', '/proc'))), /cannot become a volume/)
    throws(() => converted(service('redis', bind('volume: true'))), /must be a name/)
  })
})
