// Debian's buildah, podman and docker.io, each with images and a cache of its own. Root only, in a network namespace of
// its own.
import { deepEqual, doesNotMatch, rejects } from 'node:assert/strict'
import { appendFileSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { imageSender } from '../../../node/deploy/images/sender.ts'
import { imageBuilderContract } from '../../contract/image-builder.ts'
import { type DockerDaemon, startDockerDaemon } from '../../support/docker/daemon.ts'
import { withDaemon } from '../../support/docker/engines.ts'
import { buildahIn, writeWebProject } from '../../support/images/builds.ts'
import { ImageCluster } from '../../support/images/image-peers.ts'
import { ManualClock } from '../../support/manual-clock.ts'

/** Runs Debian's docker as a snap would run: it does not see the caller's temporary folder. */
const snapLauncher = `#!/bin/sh
exec unshare --mount sh -c 'mount -t tmpfs tmpfs "$TMPDIR" && exec /usr/bin/docker "$@"' docker "$@"
`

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

  describe('docker in the network of the command', () => {
    const home = join(folder, 'near')
    let daemon: DockerDaemon
    before(async () => {
      mkdirSync(home)
      daemon = await startDockerDaemon(home, { bridge: 'none', iptables: false }, 'shared')
    })
    after(() => daemon?.stop())

    it('saves an image only for a cluster that lacks its old layers, and gives it the same name either way', async () => {
      await using cleanUp = new AsyncDisposableStack()
      const newCluster = (): ImageCluster =>
        cleanUp.adopt(new ImageCluster(new ManualClock(), ['ant']), (each) => each.stop())
      const docker = (...args: readonly string[]): Promise<string> => withDaemon(daemon, ['docker', ...args])
      const send = async (cluster: ImageCluster, cache = 'cache') => {
        const environment = { ...daemon.environment, SHOAL_BUILDER: 'docker', XDG_CACHE_HOME: join(home, cache) }
        const { transport } = cluster.peer('ant')
        const sender = imageSender({ transport, environment, progress: () => undefined, warn: () => undefined }, 'shop')
        const since = `--since=${new Date().toISOString()}`
        const { reference, config, sentLayers } = await sender.build('web', { context })
        const saves = await docker('events', since, `--until=${new Date().toISOString()}`, '--filter=event=save')
        return { reference, config, sentLayers, isSaved: saves !== '' }
      }
      const context = writeWebProject(join(home, 'web'), 'one')
      // Docker pushes five layers at a time.
      const copies = [1, 2, 3, 4, 5, 6].map((number) => `COPY page /${number}`)
      const settings = ['USER 7', 'ENV A=b', 'LABEL c=d', 'VOLUME /data', 'HEALTHCHECK --interval=2s CMD true']
      appendFileSync(join(context, 'Dockerfile'), [...copies, ...settings].join('\n'))
      const cluster = newCluster()
      const first = await send(cluster)
      deepEqual(await send(cluster), { ...first, sentLayers: 0, isSaved: false })

      writeFileSync(join(context, 'page'), 'two')
      const changed = await send(cluster)
      deepEqual([changed.sentLayers, changed.isSaved], [7, false])
      doesNotMatch(await docker('images', '--digests'), /127\.0\.0\.1|sha256/)
      deepEqual(await send(cluster, 'empty'), { ...changed, sentLayers: 0, isSaved: true })
      deepEqual(await send(newCluster()), { ...changed, sentLayers: 8, isSaved: true })
    })
  })

  describe('docker', () => {
    let daemon: DockerDaemon
    before(async () => {
      daemon = await startDockerDaemon(folder, { bridge: 'none', iptables: false })
    })
    after(() => daemon?.stop())
    imageBuilderContract({ program: 'docker', environment: () => daemon.environment, hasNamedContexts: false })

    it('as a snap, gets its Dockerfile and secrets, and saves the image', async () => {
      const [home, bin, hidden] = [join(folder, 'home'), join(folder, 'bin'), join(folder, 'hidden')]
      for (const made of [bin, hidden]) mkdirSync(made)
      writeFileSync(join(bin, 'snap'), snapLauncher, { mode: 0o755 })
      symlinkSync('snap', join(bin, 'docker'))
      const environment = {
        ...daemon.environment,
        PATH: `${bin}:/usr/bin`,
        HOME: home,
        TMPDIR: hidden,
        SHOAL_BUILDER: 'docker',
      }
      const cluster = new ImageCluster(new ManualClock(), ['ant'])
      const { transport } = cluster.peer('ant')
      const sender = imageSender({ transport, environment, progress: () => undefined, warn: () => undefined }, 'shop')
      const build = {
        context: writeWebProject(join(home, 'web'), 'one'),
        network: 'host',
        dockerfileInline:
          'FROM scratch\nCOPY busybox /\nRUN --mount=type=secret,id=key ["/busybox", "cat", "/run/secrets/key"]\n',
        secrets: [{ id: 'key', value: 'secret' }],
      }
      try {
        deepEqual((await sender.build('web', build)).holders, ['ant'])
        await rejects(sender.build('web', { context: writeWebProject(join(hidden, 'web'), 'one') }), /is a snap/)
        await rejects(sender.build('web', { ...build, context: home }), /would include the secrets/)
        deepEqual(readdirSync(join(home, 'snap/docker/common')), [])
      } finally {
        await cluster.stop()
      }
    })
  })
})
