// What doctor, `why` and kubectl say on a server whose two boxes stand in one home, before and after its line drops.
import { doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { lineDrops } from '../../bench/parts/uptime/faults.ts'
import { oneHome } from '../../bench/parts/uptime/layouts.ts'
import { Site, until } from '../../bench/parts/uptime/site.ts'

describe('e2e / sites / no quorum', () => {
  let site: Site
  const doctor = () => site.cluster.shoal('doctor', '--data-dir', site.cluster.dataDirectory(site.server))
  const why = async () => (await site.cluster.shoal('why', '--kubeconfig', site.cluster.kubeconfig)).stdout
  const warning = async () => (await site.cluster.kubectl.run(['get', 'pods', '-n', 'shop'])).stderr

  /** Waits for kubectl's warning, and answers the age that `why` then says. */
  async function toldAgeSeconds(): Promise<number> {
    await until('a warning', async () => /^Warning: no quorum: this answer is about \w+ old/.test(await warning()))
    const text = await why()
    match(text, /^There is no quorum/)
    doesNotMatch(text, /Nothing is in trouble/)
    const [, minutes = 0, seconds = 0] = /about (?:(\d+)m)?(?:(\d+)s)? old/.exec(text) ?? []
    return Number(minutes) * 60 + Number(seconds)
  }

  before(async () => {
    site = await Site.open(oneHome)
  })
  after(() => site?.close())

  it('doctor says what the server and the line would take down, and finds nothing broken', async () => {
    await until('doctor to be content', async () => (await doctor()).status === 0)
    const { stdout } = await doctor()
    const [ofHost = ''] = /^ {2}host .*\n( {4}.*\n)+/m.exec(stdout) ?? []
    match(ofHost, /without peer-1: stops serving until it is back[^]*the volume shop\/\S+ is there/)
    match(ofHost, /without the line of site-peer-\d: only changes stop/)
  })

  it('without the line answers say their age, also after a reboot, until it is back', async () => {
    equal(await warning(), '')
    await lineDrops('peer-2').run(site, async () => {
      const before = await toldAgeSeconds()
      await site.cluster.local.killMachine(site.server)
      await site.cluster.local.startMachine(site.server)
      ok((await toldAgeSeconds()) > before)
      match((await doctor()).stdout, /no quorum: [^]*if one node or line fails/)
    })
    // The kubeconfig leads to each node in turn, and the boxes never lost their quorum.
    await site.settle()
    await until('the warning to end', async () => (await warning()) === '')
    doesNotMatch(await why(), /no quorum/)
  })
})
