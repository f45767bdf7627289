// What becomes of the volumes that an image declares, and what later deployments read of its image from the cluster.
import { deepEqual, equal } from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readProject } from '../../../../node/deploy/compose/project.ts'
import { convert } from '../../../../node/deploy/convert/convert.ts'
import { recordedConfig } from '../../../../node/deploy/convert/image-record.ts'
import { mountsOf } from '../../../../node/deploy/convert/live.ts'
import { type ConvertOptions, type ProjectObject, serviceLabel } from '../../../../node/deploy/convert/types.ts'
import { pinnedImage } from '../../../../node/deploy/registries/deployed.ts'
import { imageConfigOf } from '../../../../node/images/model/config.ts'

describe('deploy / registries / image volumes', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-image-volumes-'))
  const imageConfigs = new Map([['app', imageConfigOf({ config: { Volumes: { '/srv/data/': {}, '/tmp': {} } } })]])
  after(() => rmSync(folder, { recursive: true }))

  function objectsOf(app: object, others: object = {}, options: ConvertOptions = {}): readonly ProjectObject[] {
    const services = { app: { image: 'one', ...app }, ...others }
    writeFileSync(join(folder, 'compose.yaml'), JSON.stringify({ services, volumes: { own: {} } }))
    return convert(readProject({ folder, environment: {} }), { imageConfigs, ...options }).objects
  }

  const mounts = (...args: Parameters<typeof objectsOf>): readonly string[] =>
    objectsOf(...args)
      .flatMap(mountsOf)
      .map(({ target, volume }) => `${target} ${volume.persistentVolumeClaim?.claimName ?? 'of the Pod'}`)

  it('gets a claim, unless the file mounts exactly that path or it is for temporary files', () => {
    deepEqual(mounts({}), ['/srv/data app-srv-data'])
    deepEqual(mounts({ volumes: ['own:/srv/data'] }), ['/srv/data own'])
    deepEqual(mounts({ tmpfs: ['/srv/data'] }), ['/srv/data of the Pod'])
    deepEqual(mounts({ volumes: ['own:/srv'] }), ['/srv own', '/srv/data app-srv-data'])
  })

  it('is shared by volumes_from, and by replicas only if it has data already', () => {
    const claim = '/srv/data app-srv-data'
    deepEqual(mounts({}, { backup: { image: 'two', volumes_from: ['app'] } }), [claim, claim])
    deepEqual(mounts({ deploy: { replicas: 2 } }), ['/srv/data of the Pod'])
    deepEqual(mounts({ deploy: { mode: 'global' } }), ['/srv/data of the Pod'])
    deepEqual(mounts({ deploy: { replicas: 2 } }, {}, { claims: new Set(['app-srv-data']) }), [claim])
  })

  it('gets no claim in a service that was scaled by hand, also after it is scaled back', () => {
    const scaled = objectsOf({ deploy: { replicas: 3 } }, {}, { imageConfigs: undefined })
    deepEqual(mounts({}, {}, { live: scaled }), ['/srv/data of the Pod'])
    deepEqual(mounts({}, {}, { live: objectsOf({}, {}, { live: scaled }) }), ['/srv/data of the Pod'])
  })

  it('reads the annotation of version 1, and takes a damaged one for none', () => {
    const read = (text: string) =>
      recordedConfig({
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata: { name: 'app', annotations: { 'shoal.dev/image-config': text } },
      })
    deepEqual(
      read('{"version":1,"config":{"user":"","exposedPorts":[],"volumes":["/data"],"stopSignal":""}}')?.volumes,
      ['/data'],
    )
    for (const text of ['{', 'null', '{"version":1}']) equal(read(text), undefined)
  })

  it('takes the digest of a service that was deployed by tag from its Pods', () => {
    const status = {
      name: 'app',
      image: 'one',
      imageID: 'docker.io/library/one@sha256:12',
      ready: true,
      restartCount: 0,
    }
    const pod = {
      metadata: { labels: { [serviceLabel]: 'app' } },
      spec: { containers: [{ name: 'app', image: 'one' }] },
      status: { containerStatuses: [status] },
    }
    equal(pinnedImage('app', 'one', objectsOf({}), [pod])?.reference, 'one@sha256:12')
    equal(pinnedImage('app', 'one:2', objectsOf({}), [pod]), undefined)
  })
})
