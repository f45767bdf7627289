// The activities of `bench power-cuts` that deploy a version or bring an image to the node.
import { ok } from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { writeWebProject } from '../../../support/images/builds.ts'
import { DockerRegistry, registryAuth } from '../../../support/images/docker-registry.ts'
import type { Activity } from './campaign.ts'
import { pageHost } from './project.ts'
import { server, type Shop } from './shop.ts'
import { retrying } from './visitor.ts'

const pageBytes = 4 << 20

/** The versions of the service `page`. Each has a layer of its own, whose content it serves. */
class Pages {
  readonly folder: string
  readonly #shop: Shop
  #previous = ''
  #newest = ''

  constructor(shop: Shop) {
    this.#shop = shop
    this.folder = shop.path('shop/page')
  }

  /** Writes the sources of another version. */
  change(): void {
    this.#previous = this.#newest
    this.#newest = randomBytes(pageBytes / 2).toString('hex')
    writeWebProject(this.folder, this.#newest)
  }

  /** Waits until the newest version is served intact, or the previous one if that is still allowed. */
  served(mustBeNewest: boolean): Promise<void> {
    return retrying('the page', async () => {
      const page = await this.#shop.visitor.get(pageHost, '/')
      const isPrevious = page === this.#previous
      const found = isPrevious ? 'the previous page' : `an unknown page of ${page.length} bytes`
      ok(page === this.#newest || (isPrevious && !mustBeNewest), `${found} is served`)
    })
  }
}

/** A changed variable: the database stops first, and the web service has a rolling update. */
export const deploy: Activity = {
  name: 'deploy',
  cuts: 10,
  open: async (shop) => async (version) => ({ run: () => shop.deploy({ version }) }),
}

/** `shoal deploy` builds an image, of which the node gets the only copy. */
export const upload: Activity = {
  name: 'upload',
  cuts: 10,
  open: async (shop) => {
    const pages = new Pages(shop)
    return async () => {
      pages.change()
      return {
        run: () => shop.deploy({ version: 0, page: { build: 'page' } }),
        afterBoot: (isAcknowledged) => pages.served(isAcknowledged),
        verify: () => pages.served(true),
      }
    }
  },
}

/** `shoal image load`. The image is first used after the cut. */
export const load: Activity = {
  name: 'load',
  cuts: 6,
  open: async (shop) => {
    const pages = new Pages(shop)
    return async (round) => {
      const image = `localhost/page:${round}`
      const archive = shop.path(`page-${round}.tar`)
      pages.change()
      await shop.run('buildah', 'build', '-t', `docker-archive:${archive}:${image}`, pages.folder)
      return {
        run: () => shop.shoal('image', 'load', archive),
        verify: async () => {
          await shop.deploy({ version: 0, page: { image } })
          await pages.served(true)
        },
      }
    }
  },
}

/** The node pulls an image from a registry. */
export const pull: Activity = {
  name: 'pull',
  cuts: 10,
  open: async (shop, cleanUp) => {
    const pages = new Pages(shop)
    const registry = cleanUp.adopt(await DockerRegistry.start(), (started) => started.stop())
    const auths = { [registry.host]: { auth: registryAuth } }
    const login = shop.cluster.file('config.json', JSON.stringify({ auths }))
    shop.environment['DOCKER_CONFIG'] = shop.cluster.home
    // The registry is on the machine's loopback, which is new after each boot.
    shop.onBoot = async () => {
      const pid = (await shop.cluster.local.pids()).get(server)?.machinePid
      await registry.serve(registry.port, { pid })
    }
    await shop.onBoot()
    return async (round) => {
      const image = `${registry.host}/page:${round}`
      pages.change()
      await shop.run('buildah', 'build', '-t', image, pages.folder)
      await shop.run('buildah', 'push', '--tls-verify=false', '--authfile', login, image)
      return {
        run: () => shop.deploy({ version: 0, page: { image } }, '--with-registry-auth'),
        afterBoot: (isAcknowledged) => pages.served(isAcknowledged),
        verify: () => pages.served(true),
      }
    }
  },
}
