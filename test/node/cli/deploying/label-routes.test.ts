// Which hosts of a project's labels `shoal deploy` serves, without a terminal.
import { deepEqual, match, rejects } from 'node:assert/strict'
import type { DeployFlags } from '../../../../node/cli/deploying/flags.ts'
import { chooseRoutes } from '../../../../node/cli/deploying/label-routes.ts'
import { allowText } from '../../../../node/deploy/compose/service/allowed.ts'
import { convert } from '../../../../node/deploy/convert/convert.ts'
import { offeredRoutes } from '../../../../node/deploy/convert/network/sites.ts'
import type { ProjectObject } from '../../../../node/deploy/convert/types.ts'
import { TestCommand } from '../../../support/cli/command.ts'
import { projectOf } from '../../../support/projects/folders.ts'

describe('cli / deploying / routes from labels', () => {
  const command = new TestCommand()
  let live: readonly ProjectObject[] = []
  let said: string[] = []
  beforeEach(() => void (live = []))
  after(() => command.end())

  async function deploy(flags: DeployFlags, hosts = ['a.test', 'b.test']): Promise<readonly string[]> {
    const labels = hosts.flatMap((host, at) => [
      `traefik.http.routers.r${at}.rule=Host(\`${host}\`)`,
      `traefik.http.routers.r${at}.entrypoints=${host === 'lan.test' ? 'lan' : 'web'}`,
    ])
    const project = projectOf(JSON.stringify({ services: { web: { image: 'a', expose: [80], labels } } }))
    said = []
    const context = { ...command.context, environment: { CI: 'true' }, err: (line: string) => void said.push(line) }
    const routes = await chooseRoutes(context, flags, offeredRoutes(project, {}), live)
    live = convert(project, { routes }).objects
    return [...routes].map(([host, allowed]) => `${host}=${allowText(allowed)}`).toSorted()
  }

  it('serves nothing unasked, and then nothing for --yes', async () => {
    deepEqual(await deploy({}), [])
    match(said.join('\n'), /a\.test -> web: not served[^]*--routes site/)
    deepEqual(await deploy({ yes: true }), [])
    deepEqual(await deploy({ routes: ['b.test=all'] }), ['b.test=all'])
  })

  it('serves the hosts of a new project for --yes, and no later one', async () => {
    deepEqual(await deploy({ yes: true }, ['a.test', 'lan.test']), ['a.test=all'])
    match(said.join('\n'), /lan\.test -> web: not served .*entry point lan/)
    match(said.join('\n'), /a\.test -> web: everyone who can reach a node/)
    deepEqual(await deploy({ yes: true }), ['a.test=all'])
    match(said.join('\n'), /not served: b\.test/)
  })

  it('keeps the choice for each host until a flag changes it', async () => {
    const chosen = ['a.test=site,192.0.2.7/32', 'b.test=all']
    deepEqual(await deploy({ routes: ['B.test=all', 'site,192.0.2.7'] }), chosen)
    deepEqual(await deploy({}), chosen)
    deepEqual(await deploy({ yes: true }), chosen)
    deepEqual(said, [])
    deepEqual(await deploy({ routes: ['b.test=none'] }), chosen.slice(0, 1))
    deepEqual(await deploy({ yes: true }), chosen.slice(0, 1))
  })

  it('refuses a value that it cannot read, and a host that no label names', async () => {
    for (const routes of [[''], ['everyone'], ['all,site'], ['c.test=site'], ['site', 'all']])
      await rejects(deploy({ routes }), { code: 'SHOAL_BAD_ARGUMENT' })
  })
})
