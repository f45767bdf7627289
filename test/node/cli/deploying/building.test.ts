// What is built for a project, in which order, and which service gets which image.
import { deepEqual } from 'node:assert/strict'
import { sendImages } from '../../../../node/cli/deploying/building.ts'
import type { WantedBuild } from '../../../../node/deploy/convert/types.ts'
import type { ImageSender, SentImage } from '../../../../node/deploy/images/types.ts'

const buildOf = (services: readonly string[], more: Partial<WantedBuild> = {}): WantedBuild => ({
  services,
  context: '/app',
  dockerfile: '/app/Dockerfile',
  dockerfileInline: undefined,
  target: undefined,
  args: {},
  labels: {},
  additionalContexts: {},
  secrets: [],
  network: undefined,
  noCache: false,
  pull: false,
  platform: undefined,
  ssh: [],
  extraHosts: [],
  ...more,
})

const sent = (reference: string): SentImage => ({
  reference,
  architectures: ['amd64'],
  ports: [],
  holders: [],
  layers: 1,
  sentLayers: 1,
  sentBytes: 1,
})

describe('cli / deploying / building', () => {
  it('builds what others build on first, shares a build, and sends the images that lie only here', async () => {
    const asked: unknown[] = []
    const sender: ImageSender = {
      build: (name, { additionalContexts, secrets }) => {
        asked.push([name, additionalContexts, secrets])
        return Promise.resolve(sent(`built/${name}`))
      },
      sendLocal: (_name, _image, neverPulls) => Promise.resolve(neverPulls === true ? sent('local/mine') : undefined),
    }
    const builds = [
      buildOf(['web'], { additionalContexts: { base: 'service:tools' }, secrets: [{ id: 'npm', variable: 'TOKEN' }] }),
      buildOf(['base', 'tools']),
    ]
    const images = [
      { image: 'mine', services: ['worker'], isLocal: false },
      { image: 'redis', services: ['cache'], isLocal: false },
    ]
    const options = await sendImages(sender, { builds, images, neverPulled: ['mine'] }, { TOKEN: 'secret' })
    deepEqual(asked, [
      ['base', {}, []],
      ['web', { base: 'service:base' }, [{ id: 'npm', value: 'secret' }]],
    ])
    deepEqual(
      options.images,
      new Map([
        ['base', 'built/base'],
        ['tools', 'built/base'],
        ['web', 'built/web'],
        ['worker', 'local/mine'],
      ]),
    )
  })
})
