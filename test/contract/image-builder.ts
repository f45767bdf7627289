// What `shoal deploy` needs of a builder, tried on the real program: every key of `build`, the same reference without a
// change, images that lie only here, and its failures. The cluster is one in this process.
import { deepEqual, equal, match, notEqual, rejects } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildFailed, wrongProcessor } from '../../node/deploy/images/errors.ts'
import { imageSender } from '../../node/deploy/images/sender.ts'
import type { ImageBuild, ImageSender, SentImage } from '../../node/deploy/images/types.ts'
import { ownArchitecture } from '../../node/kubelet/images/uploaded.ts'
import { objectIn } from '../../node/objects/access.ts'
import type { JsonObject } from '../../node/objects/json.ts'
import { writeWebProject } from '../support/images/builds.ts'
import { ImageCluster } from '../support/images/image-peers.ts'
import { ManualClock } from '../support/manual-clock.ts'

/** A builder under test. */
export interface BuilderUnderTest {
  readonly program: 'docker' | 'podman' | 'buildah'
  /** Asked when the tests run. Its TMPDIR is the builder's own. */
  readonly environment: () => NodeJS.ProcessEnv
  /** Docker has them from version 23 on. */
  readonly hasNamedContexts: boolean
}

const otherArchitecture = ownArchitecture === 'amd64' ? 'arm64' : 'amd64'

const base = 'FROM scratch AS base\nCOPY busybox /bin/busybox\nSHELL ["/bin/busybox", "sh", "-c"]\n'

/** Declares the tests. */
export function imageBuilderContract({ program, environment, hasNamedContexts }: BuilderUnderTest): void {
  let cluster: ImageCluster
  let context: string
  let sender: ImageSender
  let warnings: string[]
  beforeEach(() => {
    cluster = new ImageCluster(new ManualClock(), ['ant', 'bee'])
    context = writeWebProject(join(cluster.folder, '-my project, 1'), 'one')
    warnings = []
    const deps = {
      transport: cluster.peer('ant').transport,
      progress: () => undefined,
      warn: (line: string) => warnings.push(line),
    }
    sender = imageSender({ ...deps, environment: { ...environment(), SHOAL_BUILDER: program } }, 'shop')
  })
  afterEach(() => cluster.stop())

  const build = (more: Partial<ImageBuild> = {}, name = 'My_Web'): Promise<SentImage> =>
    sender.build(name, { context, network: 'host', ...more })

  /** The settings of an image as the second peer has it, and the folder with its files. */
  async function unpacked({
    reference,
  }: SentImage): Promise<{ readonly settings: JsonObject; readonly read: (file: string) => string }> {
    const { uploaded, blobs } = cluster.peer('bee')
    const [variant] = (await uploaded.describe(reference))?.variants ?? []
    const root = join(cluster.folder, reference.slice(-12))
    mkdirSync(root)
    for (const { digest } of variant?.layers ?? [])
      execFileSync('tar', ['-C', root, '--no-same-owner', '-x'], { input: blobs.get(digest) })
    const config = JSON.parse(String(blobs.get(variant?.config.digest ?? '')))
    return {
      settings: objectIn(config, 'config'),
      read: (file) => execFileSync('cat', [join(root, file)], { encoding: 'utf8' }),
    }
  }

  it('gives the same reference without a change, by its cache or without one, and sends only what has changed', async () => {
    const first = await build()
    match(first.reference, /^shoal\.internal\/shop\/my-web@sha256:/)
    equal((await build()).reference, first.reference)
    cluster.name('apps/deployments/shop/web', first.reference)
    utimesSync(join(context, 'page'), 1_000, 1_000)
    equal((await build({ noCache: true })).reference, first.reference)
    writeFileSync(join(context, 'page'), 'two')
    const changed = await build()
    notEqual(changed.reference, first.reference)
    equal((await unpacked(changed)).read('www/index.html'), 'two')
    writeFileSync(join(context, 'page'), 'three')
    equal((await build()).sentLayers, 1)
    deepEqual(
      readdirSync(environment()['TMPDIR'] ?? '').filter((name) => name.startsWith('shoal-image-')),
      [],
    )
  })

  it('takes an inline Dockerfile, arguments, a target, labels, hosts and secrets, and repeats no step that gives something else each time', async () => {
    const text = '--a "b" $c, d=\'e\''
    writeFileSync(join(cluster.folder, 'to,ken'), 'of a file')
    const steps = [
      'FROM base AS wanted',
      'ARG TEXT',
      'RUN --mount=type=secret,id=one --mount=type=secret,id=two busybox cat /run/secrets/one /run/secrets/two > /secrets',
      'RUN echo "$TEXT" > /text; busybox grep db /etc/hosts > /host; busybox cat /proc/sys/kernel/random/uuid > /chance',
      'FROM base',
      'RUN exit 1',
    ]
    const wanted = {
      dockerfileInline: base + steps.join('\n'),
      target: 'wanted',
      args: { TEXT: text },
      labels: { note: text },
      extraHosts: ['db:192.0.2.7'],
      secrets: [
        { id: 'one', file: join(cluster.folder, 'to,ken') },
        { id: 'two', value: ', of a variable' },
      ],
    }
    const image = await build(wanted)
    const { settings, read } = await unpacked(image)
    deepEqual(
      [read('text'), read('secrets'), settings['Labels']],
      [`${text}\n`, 'of a file, of a variable', { note: text }],
    )
    match(read('host'), /^192\.0\.2\.7\s+db/m)
    equal((await build(wanted)).reference, image.reference)
  })

  it(
    hasNamedContexts
      ? 'takes further contexts: a folder, and the image of another service'
      : 'says that further contexts need a newer builder',
    async () => {
      const shared = writeWebProject(join(cluster.folder, 'shared'), 'shared')
      writeFileSync(join(context, 'other.Dockerfile'), 'FROM web\nCOPY --from=shared page /shared\n')
      await build({}, 'web')
      const built = build({ dockerfile: 'other.Dockerfile', additionalContexts: { shared, web: 'service:web' } })
      if (!hasNamedContexts) return rejects(built, /needs a newer builder/)
      const { read } = await unpacked(await built)
      deepEqual([read('shared'), read('www/index.html')], ['shared', 'one'])
    },
  )

  it('builds for each processor of the cluster, or for those that are named', async () => {
    cluster.architectures = ['arm64', 'amd64']
    deepEqual((await build()).architectures, ['amd64', 'arm64'])
    deepEqual((await build({ platforms: [`linux/${otherArchitecture}`] })).architectures, [otherArchitecture])
  })

  it('says that it cannot run programs of another processor', async () => {
    cluster.architectures = [otherArchitecture]
    // Stands for one: no kernel and no emulator takes this file.
    writeFileSync(join(context, 'foreign'), '\u007fELF', { mode: 0o755 })
    const failing = build({ dockerfileInline: 'FROM scratch\nCOPY foreign /foreign\nRUN ["/foreign"]\n' })
    await rejects(
      failing,
      (error) => wrongProcessor.is(error) && error.message.includes(`cannot build for linux/${otherArchitecture}`),
    )
  })

  it('says why a build has failed', async () => {
    const says =
      (text: RegExp) =>
      (error: unknown): boolean =>
        buildFailed.is(error) && text.test(error.message)
    await rejects(
      build({ dockerfileInline: `${base}RUN echo "$((6 * 7)) tests failed"; exit 3\n` }),
      says(/42 tests failed/),
    )
    await rejects(build({ dockerfile: 'Lostfile' }), says(/there is no .*Lostfile/))
    await rejects(build({ context: join(context, 'lost') }), says(/context .*lost does not exist/))
    await rejects(
      build({ secrets: [{ id: 'key', file: join(context, 'lost') }] }),
      says(/the secret key cannot be read/),
    )
  })

  it('sends an image that was built here, and none that it does not have', async () => {
    execFileSync(program, ['build', '--quiet', '--tag', 'mine:dev', '--tag', 'example.org/mine:1', context], {
      env: environment(),
      stdio: 'pipe',
    })
    equal(await sender.sendLocal('db', 'postgres:17'), undefined)
    cluster.architectures = ['amd64', 'arm64']
    const image = await sender.sendLocal('web', 'mine:dev')
    deepEqual([image?.ports, image?.holders], [[8080], ['ant', 'bee']])
    deepEqual(warnings, [`mine:dev is for linux/${ownArchitecture}, so only such machines can run web`])
    equal((await sender.sendLocal('web', 'example.org/mine:1', true))?.reference, image?.reference)
  })
}
