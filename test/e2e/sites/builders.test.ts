// Debian's buildah, podman and docker.io, each with images and a cache of its own. Root only, in a network namespace of
// its own.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { imageBuilderContract } from '../../contract/image-builder.ts'
import { buildahIn } from '../../support/images/builds.ts'
import { run } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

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
    const host = `unix://${folder}/docker.sock`
    // Debian's command, whatever else is installed.
    const environment = {
      ...process.env,
      PATH: '/usr/bin:/usr/sbin',
      DOCKER_HOST: host,
      DOCKER_CONFIG: folder,
      TMPDIR: folder,
    }
    let daemon: ChildProcess
    before(async () => {
      const settings = {
        hosts: [host],
        'data-root': `${folder}/data`,
        'exec-root': `${folder}/exec`,
        pidfile: `${folder}/pid`,
        bridge: 'none',
        iptables: false,
      }
      writeFileSync(join(folder, 'daemon.json'), JSON.stringify(settings))
      // With a /run of its own it finds no containerd of this machine, and leaves no mounts behind.
      const script = 'mount -t tmpfs tmpfs /run && exec dockerd --config-file "$0"'
      daemon = spawn('unshare', ['--mount', 'sh', '-c', script, join(folder, 'daemon.json')], {
        env: environment,
        stdio: 'ignore',
      })
      await eventually(
        'an answer of dockerd',
        async () => (await run('docker', ['version'], environment)).status === 0,
        120_000,
      )
    })
    after(async () => {
      if (daemon.kill('SIGTERM')) await once(daemon, 'exit')
    })
    imageBuilderContract({ program: 'docker', environment: () => environment, hasNamedContexts: false })
  })
})
