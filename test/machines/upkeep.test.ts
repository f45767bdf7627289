// A year of upkeep on two whole machines with visitors and a database: Debian 12 is upgraded to 13 and containerd to 2
// with needrestart in automatic mode, the network's services are restarted, and both reboot. Nobody types a Shoal
// command until the last case. The cases build on each other.
import { deepEqual, match } from 'node:assert/strict'
import { outcomeOf, type Span, type Visit } from '../bench/parts/uptime/outcome.ts'
import type { Visitors } from '../bench/parts/uptime/visitors.ts'
import { eventually } from '../support/eventually.ts'
import { postgresAndNodeImage } from '../support/images/postgres-image.ts'
import { patienceMs, Shop } from './upkeep/shop.ts'
import { Wire } from './upkeep/wire.ts'
import { WholeMachines } from './whole-machines.ts'

const names = ['m1', 'm2']
const ctr = 'ctr --address /run/shoal-containerd/containerd.sock'
/** needrestart spares this name. It would restart another unit in the middle of apt. */
const aptUnit = 'unattended-upgrades'

/** Between two requests of a visitor. Pods come first on a node, so frequent visitors would leave apt no CPU. */
const frequentMs = 4_000
const rareMs = 16_000

/** A unit that is between two processes counts too. */
const countOutdated = `for pid in $(systemctl show --value --property MainPID shoal shoal-containerd); do
  cat /proc/$pid/maps || echo '/usr/none (deleted)'
done | grep -c '/usr/.*(deleted)' || true`

/**
 * Runs apt as unattended-upgrades does: in a unit, and keeping changed configuration files. It gets as much CPU as the
 * daemon, and makes no initrd. A file tells of its end, because systemd is upgraded too.
 */
const aptFrom = (release: string, command: string): string => `
  echo 'deb [trusted=yes] file:/srv/${release} ./' > /etc/apt/sources.list
  systemd-run --quiet --unit=${aptUnit} -p CPUWeight=1000 -E DEBIAN_FRONTEND=noninteractive -E INITRD=No \\
    sh -c 'apt-get update && apt-get --yes -o Dpkg::Options::=--force-confold ${command}; echo $? > /run/${release}'
  until [ -s /run/${release} ]; do sleep 3; done
  journalctl --unit=${aptUnit} --output=cat | tee /dev/stderr
  exit $(cat /run/${release})`

describe('machines / a year of upkeep', function () {
  this.timeout(3_600_000)
  const machines = new WholeMachines({ system: 'outdated', cores: 1 })
  const shop = new Shop(machines)
  const wire = new Wire(machines)
  const everyVisitor: Visitors[] = []

  const onBoth = (command: string): Promise<string[]> =>
    Promise.all(names.map(async (name) => (await machines.runAsync(name, command)).trim()))
  const containers = (): Promise<string[]> => onBoth('pgrep -f "^(postgres -D|node /web-service)"')

  async function untilServed(groups: readonly Visitors[], sinceMs: number, downtimes: Span[]): Promise<void> {
    const isNewWrite = ({ kind, fromMs, failure }: Visit): boolean =>
      kind === 'write' && fromMs > sinceMs && failure === undefined
    const isServed = (group: Visitors): boolean =>
      group.visits.some(isNewWrite) && downtimes.every(({ toMs }) => group.isServedSince(toMs))
    await eventually('answers', () => groups.every(isServed), patienceMs).catch((cause: unknown) => {
      const last = groups.map(({ visits }) => visits.findLast(({ failure }) => failure !== undefined)?.failure)
      throw new Error(`the site does not serve: ${last.join('; ')}`, { cause })
    })
  }

  /** Runs `work` under visitors. No row may be lost, no packet leak, and no request fail outside of its downtimes. */
  async function visited(entrances: readonly string[], everyMs: number, work: (downtimes: Span[]) => Promise<unknown>) {
    const groups = await Promise.all(entrances.map((name) => shop.visitorsAt(name, everyMs)))
    const downtimes: Span[] = []
    everyVisitor.push(...groups)
    try {
      await untilServed(groups, 0, downtimes)
      await work(downtimes)
      await untilServed(groups, performance.now(), downtimes)
    } finally {
      await Promise.all(groups.map((group) => group.stop()))
    }
    const visits = groups.flatMap((group) => group.visits)
    const failures = groups
      .flatMap((group) => outcomeOf(group.visits, downtimes).unexpected)
      .map(({ kind, fromMs, failure }) => `${new Date(performance.timeOrigin + fromMs).toJSON()} ${kind}: ${failure}`)
    const answered = visits.filter(({ kind, failure }) => kind !== 'download' && failure === undefined)
    const slowestMs = Math.round(Math.max(...answered.map(({ fromMs, toMs }) => toMs - fromMs)))
    const failed = visits.filter(({ failure }) => failure !== undefined).length
    console.log(`      ${visits.length} requests, ${failed} failed, slowest answer ${slowestMs} ms`)
    let lostRows = 0
    for (const group of everyVisitor) lostRows += await group.lostRows()
    const unencrypted = await wire.takeUnencrypted()
    deepEqual({ failures, lostRows, unencrypted }, { failures: [], lostRows: 0, unencrypted: [] })
  }

  /** The same through both nodes, and no container may restart. */
  async function unnoticed(everyMs: number, work: () => Promise<unknown>): Promise<void> {
    const containersBefore = await containers()
    await visited(names, everyMs, work)
    deepEqual(await containers(), containersBefore)
  }

  /** Waits until the daemon and the runtime of both nodes run from the files that are on the disk now. */
  async function untilRestarted(): Promise<void> {
    const ask = async (): Promise<boolean> => (await onBoth(`sleep 5; ${countOutdated}`)).every((n) => n === '0')
    await eventually('the restarts of the replaced programs', ask, 2 * patienceMs)
    const restarts = ['get', 'nodes', String.raw`--output=jsonpath={.items[*].metadata.annotations.shoal\.dev/restart}`]
    await eventually('the end of the restarts', async () => (await shop.kubectl(...restarts)) === '', patienceMs)
  }

  async function startPodOnEach(purpose: string): Promise<void> {
    const image = ['--image=localhost/postgres-node:1', '--image-pull-policy=Never', '--restart=Never']
    const pods = names.map((name) => `pod/${purpose}-${name}`)
    for (const nodeName of names) {
      const overrides = `--overrides=${JSON.stringify({ spec: { nodeName } })}`
      await shop.kubectl('run', `${purpose}-${nodeName}`, ...image, overrides, '--', 'true')
    }
    await shop.kubectl('wait', '--for=jsonpath={.status.phase}=Succeeded', ...pods, `--timeout=${patienceMs}ms`)
  }

  before('install Shoal on Debian 12', async () => {
    shop.makeCertificate()
    machines.startAllInstalled(names, [await postgresAndNodeImage()])
    await wire.watch()
    machines.init('m1')
    const invitation = machines.run('m1', 'shoal token create').trim()
    machines.run('m2', `shoal join ${invitation} || until shoal status; do sleep 5; done`)
  })
  before('deploy the project', () => shop.deploy())
  machines.printLogsOnFailure()
  after(() => {
    wire.close()
    shop.close()
    machines.stop()
  })

  it('begins with Debian 12 and containerd 1.6, and the database is reached through the tunnel', async () => {
    for (const versions of await onBoth('cat /etc/debian_version; containerd --version'))
      match(versions, /^12\.[^]* 1\.6\./)
    const places = (await shop.untilReady()).map(
      ({ metadata, spec }) => `${metadata.name?.split('-')[0]} ${spec?.nodeName}`,
    )
    deepEqual(places.toSorted(), ['db m1', 'web m1', 'web m2'])
    deepEqual(await onBoth('journalctl --unit=shoal --output=cat | grep "nft failed" || true'), ['', ''])
    // Until the site had its certificate, a site check could request it by HTTP, as a visitor would.
    const isOfSiteCheck = (packet: string): boolean => /\b192\.168\.77\.1[12]\.80\b/.test(packet)
    const unexpected = (await wire.takeUnencrypted()).filter((packet) => !isOfSiteCheck(packet))
    deepEqual(unexpected, [])
  })

  it('both nodes are upgraded to Debian 13 at the same time', () =>
    unnoticed(rareMs, async () => {
      for (const log of await onBoth(aptFrom('trixie', 'full-upgrade'))) match(log, /^Restarting services/m)
      for (const version of await onBoth('cat /etc/debian_version')) match(version, /^13\./)
      await untilRestarted()
      await startPodOnEach('trixie')
    }))

  it('containerd 2 takes over the containers, and starts new ones', () =>
    unnoticed(rareMs, async () => {
      await onBoth(aptFrom('forky', 'install containerd'))
      await untilRestarted()
      await startPodOnEach('forky')
      for (const version of await onBoth(`${ctr} version`)) match(version, /Server:\s+Version:\s+v?2\./)
    }))

  for (const unit of ['systemd-networkd', 'systemd-resolved', 'nftables'])
    it(`${unit} is restarted`, () => unnoticed(frequentMs, () => onBoth(`systemctl restart ${unit}`)))

  it('the node without the database reboots into the new kernel', () =>
    visited(['m1'], frequentMs, async () => {
      await machines.reboot('m2')
      await startPodOnEach('rebooted')
      const returning = await shop.visitorsAt('m2', frequentMs)
      everyVisitor.push(returning)
      await untilServed([returning], 0, []).finally(() => returning.stop())
    }))

  it("requests fail only while the database's node reboots", () =>
    visited(names, frequentMs, async (downtimes) => {
      const fromMs = performance.now()
      await machines.reboot('m1')
      downtimes.push({ fromMs, toMs: performance.now() })
    }))

  it('ends with the new kernel and the firewall on, and the doctor finds nothing wrong', async () => {
    for (const kernel of await onBoth('uname -r')) match(kernel, /deb13/)
    for (const chain of await onBoth('nft list chain inet filter input')) match(chain, /policy drop/)
    await shop.untilReady()
    // The machines have no time server, and each boot sets a clock only to within a second or two.
    const nowSeconds = (await machines.runAsync('m2', 'date +%s.%N')).trim()
    await machines.runAsync('m1', `date --set=@${nowSeconds}`)
    match(await machines.runAsync('m1', 'shoal doctor || true'), /^nothing is wrong\n/)
  })
})
