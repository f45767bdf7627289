// The activities of `bench power-cuts` that leave the project as it is: a boot, a certificate renewal and an upgrade.
import { equal, ok } from 'node:assert/strict'
import { once } from 'node:events'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { connect, type TLSSocket } from 'node:tls'
import { buildIn } from '../../../../node/platform/build.ts'
import { TestCluster } from '../../../support/clusters/cluster.ts'
import { installOn } from '../../../support/clusters/installed-machines.ts'
import { eventually } from '../../../support/eventually.ts'
import { Pebble } from '../../../support/ingress/pebble.ts'
import type { Activity } from './campaign.ts'
import { webHost } from './project.ts'
import { server } from './shop.ts'
import { retrying } from './visitor.ts'

const certificateSeconds = 45

/** The power returns after a cut, and fails again while the site starts. */
export const boot: Activity = {
  name: 'boot',
  cuts: 10,
  open: async (shop) => async () => {
    await shop.disks.cutPower(shop.cluster, server)
    await shop.cluster.local.startMachine(server)
    return { run: () => shop.visitor.write() }
  },
}

/** When the certificate that the site serves was issued. Waits for one that is valid. */
function issuedMs(dial: () => TLSSocket): Promise<number> {
  return retrying('a valid certificate', async () => {
    const socket = dial()
    try {
      await once(socket, 'secureConnect', { signal: AbortSignal.timeout(5_000) })
      return Date.parse(socket.getPeerCertificate().valid_from)
    } finally {
      socket.destroy()
    }
  })
}

/** Lasts from the order until the new certificate is served. The visitor uses HTTPS. */
export const renewal: Activity = {
  name: 'renewal',
  cuts: 8,
  open: async (shop, cleanUp) => {
    const profiles = { default: { description: 'short', validityPeriod: certificateSeconds } }
    const pebble = await Pebble.beside(shop.cluster, { delaySeconds: 1, config: { profiles } })
    cleanUp.defer(() => pebble.stop())
    await pebble.point(webHost, shop.cluster.address(server))
    Object.assign(shop.environment, pebble.environment)
    await shop.shoal('acme', 'setup', '--email', 'me@example.test', '--agree-terms')
    const ca = await pebble.manage('roots/0')
    const dial = () => connect({ socket: shop.connect(443), servername: webHost, ca })
    shop.visitor.dial = dial
    return async () => {
      await issuedMs(dial)
      const { orders } = pebble.counts
      await eventually('the next order', () => pebble.counts.orders > orders, 4 * certificateSeconds * 1000)
      // Certificates count in seconds.
      const orderedMs = Date.now() - 2_000
      const checkRenewed = async () => ok((await issuedMs(dial)) >= orderedMs, 'the old certificate is served')
      return { run: () => retrying('the renewal', checkRenewed), afterBoot: checkRenewed }
    }
  },
}

async function installedMachine(home: string): Promise<TestCluster> {
  const cluster = await TestCluster.upFrom(installOn(home, [1]), home, '--peers', '1')
  // The test has copied /etc and /opt there.
  await cluster.must('sync', '--file-system', cluster.local.machine(server).lib)
  return cluster
}

/** `shoal upgrade` of a machine whose /opt and /etc are on the disk too. */
export const upgrade: Activity = {
  name: 'upgrade',
  cuts: 8,
  machines: { count: 1, up: installedMachine },
  open: async (shop) => {
    const installed = join(shop.disks.path(server), 'disk/opt/shoal')
    const next = shop.path('next')
    const archive = shop.path('next.tar')
    await mkdir(next)
    await shop.run('cp', '-a', installed, next)
    const run = () => shop.shoal('upgrade', archive)
    const checkOver = async () => ok(JSON.parse(await shop.shoal('upgrade', '--status', '--json')).over)
    return async (round) => {
      await writeFile(join(next, 'shoal/docs/build'), String(round))
      await shop.run('tar', '-cf', archive, '-C', next, '--exclude=shoal/.cache', 'shoal')
      return {
        run,
        repeat: () => retrying('the end of the interrupted upgrade', checkOver).then(run),
        verify: async () => equal((await buildIn(installed))?.id, (await buildIn(join(next, 'shoal')))?.id),
      }
    }
  },
}
