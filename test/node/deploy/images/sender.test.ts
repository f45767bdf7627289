// What the sender says when it cannot begin, and the decisions that need no builder. Real builders are in
// test/contract/image-builder.ts.
import { deepEqual, equal, rejects, throws } from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildArguments } from '../../../../node/deploy/images/build-arguments.ts'
import { isOwnImage } from '../../../../node/deploy/images/builder.ts'
import { noBuilder, takesNoImages, wrongProcessor } from '../../../../node/deploy/images/errors.ts'
import { packImage } from '../../../../node/deploy/images/packing.ts'
import { architecturesFor } from '../../../../node/deploy/images/platforms.ts'
import { imageSender } from '../../../../node/deploy/images/sender.ts'
import type { ImageSender, SenderDeps } from '../../../../node/deploy/images/types.ts'
import type { Json } from '../../../../node/objects/json.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { ImageCluster } from '../../../support/images/image-peers.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

describe('deploy / images / sender', () => {
  let cluster: ImageCluster
  beforeEach(() => {
    cluster = new ImageCluster(new ManualClock(), ['ant'])
  })
  afterEach(() => cluster.stop())

  const senderOf = (deps: Partial<SenderDeps> = {}): ImageSender =>
    imageSender(
      {
        transport: cluster.peer('ant').transport,
        environment: { PATH: cluster.folder },
        progress: () => undefined,
        warn: () => undefined,
        ...deps,
      },
      'shop',
    )
  const says =
    (text: RegExp) =>
    (error: unknown): boolean =>
      noBuilder.is(error) && text.test(error.message)

  it('says that a cluster of an older version takes no images, before it builds', async () => {
    const api = await ApiFixture.start()
    await rejects(senderOf({ transport: api.transport() }).build('web', { context: '/' }), takesNoImages.is).finally(
      () => api.stop(),
    )
  })

  it('says that there is no builder, or what the one says that does not work', async () => {
    await rejects(senderOf().build('web', { context: '/' }), says(/docker, podman, buildah: not installed/))
    await rejects(
      senderOf({ environment: { SHOAL_BUILDER: 'kaniko' } }).build('web', { context: '/' }),
      says(/"kaniko"/),
    )
    writeFileSync(join(cluster.folder, 'docker'), '#!/bin/sh\necho Cannot connect to the Docker daemon >&2\nexit 1\n', {
      mode: 0o755,
    })
    await rejects(senderOf().build('web', { context: '/' }), says(/docker says: Cannot connect to the Docker daemon$/))
  })

  it('leaves an image to the cluster if there is no builder', async () => {
    equal(await senderOf().sendLocal('db', 'postgres:17'), undefined)
  })

  it('builds for the processors of the cluster, as far as the platforms allow', () => {
    const both = ['amd64', 'arm64']
    deepEqual(architecturesFor('web', [], both), both)
    for (const platform of ['linux/arm64/v8', 'linux/aarch64', 'arm64'])
      deepEqual(architecturesFor('web', [platform, 'linux/riscv64'], both), ['arm64'])
    for (const platform of ['linux/arm/v7', 'windows/amd64'])
      throws(() => architecturesFor('web', [platform], both), wrongProcessor.is)
  })

  it('passes on what people wrote as values, never as options', () => {
    const build = {
      context: '--help',
      target: '--rm',
      network: 'none',
      ssh: ['default'],
      pull: true,
      args: { '--A': '-b' },
    }
    const place = {
      tag: 't',
      loads: true,
      architecture: 'arm64',
      dockerfile: undefined,
      secretFiles: new Map(),
      additionalContexts: {},
    }
    const words =
      'build --load --tag=t --platform=linux/arm64 --target=--rm --network=none --build-arg=--A=-b --ssh=default --pull -- --help'
    equal(buildArguments('docker', build, place).join(' '), words)
  })

  it('takes no image for its own that Docker has from a registry', () => {
    const digests = { RepoDigests: ['app@sha256:1'] }
    const inspected: readonly Json[] = [
      { RepoDigests: [] },
      digests,
      { ...digests, Identity: { Build: [{}] } },
      { ...digests, Identity: { Build: [{}], Pull: [{}] } },
    ]
    deepEqual(
      inspected.map((image) => isOwnImage('docker', 'app', [image])),
      [true, false, true, false],
    )
  })

  it('describes an image alike whenever and by whatever it was built', () => {
    const documentsOf = (config: Json, more: object = {}): readonly string[] =>
      packImage([{ config: { architecture: 'amd64', os: 'linux', config, ...more }, layers: [] }]).documents
    const plain = documentsOf({ Cmd: ['run'], Labels: { a: '1', b: '2' } })
    const stamped = {
      Hostname: 'c0ffee',
      User: '',
      Entrypoint: null,
      Labels: { b: '2', 'io.buildah.version': '1.28.2', a: '1' },
      Cmd: ['run'],
    }
    deepEqual(
      documentsOf(stamped, { created: '2026-01-01T00:00:00Z', history: [{ created: '2026-01-01T00:00:00Z' }] }),
      plain,
    )
    equal(documentsOf({ Cmd: ['walk'], Labels: { a: '1', b: '2' } })[0] === plain[0], false)
  })
})
