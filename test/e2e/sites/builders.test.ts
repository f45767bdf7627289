// Debian's buildah, podman and docker.io, each with images and a cache of its own. Root only, in a network namespace of
// its own.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { imageBuilderContract } from '../../contract/image-builder.ts'
import { type DockerDaemon, startDockerDaemon } from '../../support/docker/daemon.ts'
import { buildahIn } from '../../support/images/builds.ts'

describe('e2e / sites / builders', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-builders-'))
  after(() => rmSync(folder, { recursive: true, force: true }))

  describe('buildah', () => {
    imageBuilderContract({
      program: 'buildah',
      environment: () => buildahIn(join(folder, 'buildah')),
      hasNamedContexts: true,
    })
  })

  describe('podman', () => {
    imageBuilderContract({
      program: 'podman',
      environment: () => buildahIn(join(folder, 'podman')),
      hasNamedContexts: true,
    })
  })

  describe('docker', () => {
    let daemon: DockerDaemon
    before(async () => {
      daemon = await startDockerDaemon(folder, { bridge: 'none', iptables: false })
    })
    after(() => daemon?.stop())
    imageBuilderContract({ program: 'docker', environment: () => daemon.environment, hasNamedContexts: false })
  })
})
