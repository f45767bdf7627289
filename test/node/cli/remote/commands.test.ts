// Every command either works through a kubeconfig, or belongs to one machine. A new command must be added to a list.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { join } from 'node:path'
import { isRemote } from '../../../../node/cli/target.ts'
import { verbs } from '../../../../node/cli/verbs/registry.ts'
import { alreadyMember } from '../../../../node/control/errors.ts'
import { TestCommand } from '../../../support/cli/command.ts'
import { declaredRoutes } from '../../../support/cli/control-routes.ts'
import { TeamBench } from '../../../support/identity/team.ts'

/** They set up, run or remove something on the machine where they are typed. */
const ofThisMachine = [
  'up',
  'down',
  'demo',
  'uninstall',
  'machine',
  'where',
  'install',
  'use-proxy',
  'init',
  'join',
  'leave',
  'daemon',
  'logs',
]
const withoutCluster = [
  'add',
  'bundle',
  'backups list',
  'backups files',
  'backups extract',
  'backups restic-env',
  'sim',
  'bench',
  'completion',
  'oidc token',
  'oidc logout',
]

/** Those that use routes of the control socket. FILE stands for a file that exists. */
const reading = [
  'status',
  'doctor',
  'dashboard --no-open',
  'kubeconfig',
  'diff',
  'undo --dry-run',
  'backup FILE',
  'backups policy',
  'recover',
  'token list',
  'upgrade --status',
  'volume list',
  'volume deleted',
  'volume copies a/b',
  'volume files a/b',
  'volume extract a/b c',
  'volume backup a/b FILE',
]
const changing = [
  'undo',
  'restore FILE --passphrase-file FILE',
  'promote --yes',
  'backup --every never',
  'backup --now',
  'backups policy --keep 3',
  'upgrade FILE',
  'image load FILE',
  'token create',
  'token delete abc',
  'peer remove a',
  'peer trust a',
  'keys rotate',
  'overlay vxlan',
  'recover --alone',
  'volume restore a/b FILE --yes',
  'volume revert a/b',
  'volume recover a/b',
  'volume move a/b --to c',
  'volume cancel a/b',
  'volume discard v',
  'volume abandon a/b',
  'volume purge a/b',
]

const listed = verbs
  .filter(({ hidden }) => hidden !== true)
  .map(({ usage, flags }) => ({
    name: usage.replace(/ [<[].*/, ''),
    takes: (wanted: string): boolean => flags.some(([flag]) => flag.startsWith(`${wanted} `)),
  }))

describe('cli / remote / commands', function () {
  this.timeout(20_000)
  let bench: TeamBench
  let events: string[] = []
  before(async () => {
    bench = await TeamBench.start()
    const refuse = (): Promise<never> => {
      events.push('asked')
      return Promise.reject(alreadyMember.make({ name: 'the-peer' }))
    }
    bench.api.routes = {
      ...Object.fromEntries(declaredRoutes.map((route) => [route, refuse])),
      'GET /state': () => Promise.resolve({}),
    }
    bench.nameCluster = (description) => void events.push(description)
  })
  beforeEach(() => {
    events = []
  })
  after(() => bench.stop())

  // With --context the tests also pass on a machine that is a peer itself.
  const refusalOf = (line: string): Promise<string> =>
    bench.refusal(...line.replaceAll('FILE', bench.file('some words in a file')).split(' '), '--context', 'test')

  it('all take a kubeconfig, unless they belong to this machine or need no cluster', () => {
    const local = listed.filter(({ takes }) => !takes('--kubeconfig') || !takes('--context')).map(({ name }) => name)
    deepEqual(
      local.filter((name) => ![...ofThisMachine, ...withoutCluster].includes(name)),
      [],
    )
  })

  it('all that can use a socket are tried below', () => {
    for (const { name } of listed.filter(({ takes }) => takes('--peer') && takes('--kubeconfig')))
      ok(
        ['logs', ...reading, ...changing].some((line) => `${line} `.startsWith(`${name} `)),
        name,
      )
  })

  for (const line of reading) {
    it(`${line}: reaches the daemon`, async () => {
      match(await refusalOf(line), /the-peer/)
      deepEqual(events, ['asked'])
    })
  }

  for (const line of changing) {
    it(`${line}: names the cluster, then reaches the daemon`, async () => {
      match(await refusalOf(line), /the-peer/)
      deepEqual(events, [`test (https://127.0.0.1:${bench.api.server.port})`, 'asked'])
    })
  }

  for (const line of ['recover --rejoin', 'recover --new-keys', 'restore FILE --keys']) {
    it(`${line}: says that it needs a peer`, async () => {
      match(await refusalOf(line), /SHOAL_ON_MACHINE_ONLY/)
      deepEqual(events, [])
    })
  }

  it('keys rotate: needs a peer only if it would invalidate the kubeconfig', async () => {
    const { routes } = bench.api
    const refusalIf = (keepsKubeconfigs: boolean): Promise<string> => {
      bench.api.routes = { ...routes, 'GET /keys/rotation': () => Promise.resolve({ keepsKubeconfigs }) }
      return refusalOf('keys rotate --yes').finally(() => (bench.api.routes = routes))
    }
    match(await refusalIf(false), /SHOAL_ON_MACHINE_ONLY/)
    ok(!events.includes('asked'))
    match(await refusalIf(true), /the-peer/)
  })

  it('commands of the API name the cluster too, if they change it', async () => {
    await bench.shoal('user', 'list')
    equal(events.length, 0)
    await bench.shoal('user', 'add', 'ann', '--role', 'view')
    equal(events.length, 1)
  })

  it("does not take a folder of this machine for the peers' own", async () => {
    match(await refusalOf('backup /mnt/nas --every 1d'), /SHOAL_SCHEDULE_NEEDS_PEERS/)
    match(await refusalOf('backup /mnt/nas --every 1d --on-peers'), /the-peer/)
  })

  it('a peer is reached by its socket, unless a flag names a kubeconfig', async () => {
    const command = new TestCommand()
    const context = { ...command.context, environment: { KUBECONFIG: join(bench.api.directory, 'config') } }
    equal(isRemote(context, {}, true), false)
    equal(isRemote(context, { context: 'test' }, true), true)
    equal(isRemote(context, {}, false), true)
    equal(isRemote(context, { dataDir: '/data' }, false), false)
    equal(isRemote({ ...context, environment: { HOME: command.directory } }, {}, false), false)
    match(await refusalOf('status --data-dir /data'), /only one of the two/)
    await command.end()
  })
})
