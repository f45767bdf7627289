// Disks go back to a snapshot, as a provider offers it: first that of the node with PostgreSQL, then those of all nodes
// together. The newer rows must stay within reach, and the owner must hear of what went back.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { ownCopiesOf } from '../../../node/copies/model/copies.ts'
import { keptLast } from '../../../node/copies/limits.ts'
import { printed } from '../../support/buckets/keepers.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { CopiedClaim } from '../../support/copies/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { postgresImage } from '../../support/images/postgres-image.ts'
import { projectFolder } from '../../support/projects/folders.ts'
import { database } from './lost-database.ts'

const patienceMs = 120_000

describe('e2e / unattended / disks that are set back to a snapshot', function () {
  this.timeout(600_000)
  this.bail(true)
  const folder = projectFolder({ 'backups/': '', words: 'four words that nobody says' })
  const place = [join(folder, 'backups'), '--passphrase-file', join(folder, 'words')]
  let cluster: TestCluster
  let claim: CopiedClaim

  const shoal = async (...args: readonly string[]): Promise<string> => printed(await cluster.shoal(...args))
  const backups = (): string[] => readdirSync(join(folder, 'backups')).filter((name) => name.endsWith('.backup'))
  const home = async (): Promise<string> => (await cluster.pods('app=db'))[0]?.spec?.nodeName ?? ''

  function query(text: string): Promise<string> {
    const psql = ['exec', 'db-0', '--', 'psql', '-h', '127.0.0.1', '-v', 'ON_ERROR_STOP=1', '-qAtc', text]
    return cluster.kubectl.ok(psql).then((output) => output.trim())
  }

  const databaseUp = (): Promise<string> =>
    eventually('the database', () => query('select 1').catch(() => undefined), patienceMs)

  async function rows(): Promise<string> {
    await databaseUp()
    return query("select string_agg(word, ' ' order by word) from words")
  }

  async function insertAndCopy(word: string): Promise<void> {
    await query(`insert into words values ('${word}')`)
    const writtenMs = Date.now()
    const isCopied = async (): Promise<boolean> =>
      ownCopiesOf(await claim.volume()).some(({ at }) => Date.parse(at) > writtenMs)
    await eventually(`a copy with ${word}`, isCopied, patienceMs)
  }

  /** Makes a scheduled backup now, and answers its name. */
  async function backUp(): Promise<string> {
    await shoal('backup', ...place, '--every', '1h', '--keep', '1', '--volumes')
    return backups().sort().at(-1) ?? ''
  }

  async function whileOff(names: readonly string[], act: (disk: string, snapshot: string) => void): Promise<void> {
    for (const name of names) await cluster.local.killMachine(name)
    for (const name of names) act(cluster.dataDirectory(name), join(cluster.home, `snapshot-${name}`))
    for (const name of names) await cluster.local.startMachine(name)
    for (const name of names) await cluster.member(name)
    await databaseUp()
  }

  function replace(from: string, to: string): void {
    rmSync(to, { recursive: true, force: true })
    execFileSync('cp', ['-a', from, to])
  }

  const takeSnapshots = (names: readonly string[]): Promise<void> => whileOff(names, replace)
  const setBack = (names: readonly string[]): Promise<void> =>
    whileOff(names, (disk, snapshot) => replace(snapshot, disk))

  /** The first group of the pattern, once `shoal why` prints it. */
  async function whySays(pattern: RegExp): Promise<string> {
    const find = async (): Promise<string | undefined> => pattern.exec((await cluster.shoal('why')).stdout)?.[1]
    return eventually(String(pattern), find, patienceMs).catch(async (cause: unknown) => {
      const { stdout, stderr } = await cluster.shoal('why')
      const record = JSON.stringify((await claim.volume()).metadata.annotations)
      const log = cluster.log(await home()).slice(-8_000)
      throw new Error([`why lacks ${pattern}:`, stdout, stderr, record, log].join('\n'), { cause })
    })
  }

  async function recoverAsWhySays(): Promise<void> {
    const command = await whySays(/`shoal (volume recover \S+ --from \w+)`/)
    await shoal(...command.split(' '), '--yes')
  }

  before(async () => {
    cluster = await TestCluster.up()
    claim = new CopiedClaim(cluster, 'data-db-0')
    await shoal('image', 'load', await postgresImage())
    await cluster.apply(database)
    await databaseUp()
    await query('create table words (word text)')
    await insertAndCopy('a')
  })
  after(() => cluster.purge())

  it("keeps the newer copy and backup of one node's volume, and brings the rows back", async () => {
    const node = await home()
    await takeSnapshots([node])
    await insertAndCopy('b')
    const before = await backUp()
    await setBack([node])
    equal(await rows(), 'a')
    await whySays(/(was set back to an earlier state of its disk)/)
    match((await cluster.shoal('doctor')).stdout, /the volume default\/data-db-0 on \S+ was set back/)

    for (let round = 0; round <= keptLast; round++) await insertAndCopy('x')
    const after = await backUp()
    deepEqual(backups().sort(), [before, after])
    match((await cluster.shoal('restore', ...place, '--dry-run')).stderr, new RegExp(`lacks data of ${before}`))

    await recoverAsWhySays()
    equal(await rows(), 'a b')
    doesNotMatch((await cluster.shoal('why')).stdout, /earlier state of its disk/)
  })

  it('finds at the backup location what all nodes have forgotten together', async () => {
    await shoal('user', 'add', 'ann', '--role', 'view')
    await backUp()
    await takeSnapshots(cluster.names)
    await insertAndCopy('c')
    await shoal('user', 'revoke', 'ann')
    const before = await backUp()
    const maps = '/api/v1/namespaces/default/configmaps'
    const items = Array.from({ length: 300 }, (_, n) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: `m${n}` },
    }))
    await cluster.apply(JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
    const { resourceVersion } = JSON.parse(await cluster.kubectl.ok(['get', '--raw', maps])).metadata
    await setBack(cluster.names)
    equal(await rows(), 'a b')

    const watch = ['get', '--raw', `${maps}?watch=1&timeoutSeconds=20&resourceVersion=${resourceVersion}`]
    equal(JSON.parse(await cluster.kubectl.ok(watch)).object.code, 410)
    match((await cluster.shoal('user', 'list')).stderr, /of ann was revoked from this computer, and is valid again/)

    await backUp()
    equal(await whySays(/lacks the changes in the backup (\S+)/), before)
    await backUp()
    ok(existsSync(join(folder, 'backups', before)))
    match((await cluster.shoal('restore', ...place, '--dry-run')).stderr, new RegExp(`lacks data of .*${before}`))

    await recoverAsWhySays()
    equal(await rows(), 'a b c')

    await cluster.kubectl.ok((await whySays(/`kubectl (-n kube-system annotate [^`]+)`/)).split(' '))
    const after = await backUp()
    deepEqual(backups(), [after])
  })

  it('reports a revoked kubeconfig that a node accepted while it was set back and cut off', async () => {
    const node = cluster.others(await home()).at(-1) ?? ''
    const ids = async (): Promise<string[]> =>
      JSON.parse(await shoal('user', 'list', '--json')).map(({ id }: { readonly id: string }) => id)
    const ask = () => cluster.kubectlOn(node, ['get', 'namespace', 'default'])
    const known = await ids()
    printed(await ask())
    const lost = (await ids()).find((id) => !known.includes(id)) ?? ''
    await takeSnapshots([node])
    await shoal('user', 'revoke', lost)

    await cluster.local.killMachine(node)
    replace(join(cluster.home, `snapshot-${node}`), cluster.dataDirectory(node))
    const others = cluster.others(node)
    for (const name of others) await cluster.local.setLink(name, false)
    await cluster.local.startMachine(node)
    await eventually('an answer without a quorum', async () => (await ask()).status === 0, patienceMs)
    for (const name of others) await cluster.local.setLink(name, true)
    await eventually('the refusal', async () => /was revoked|logged in/.test((await ask()).stderr), patienceMs)
    const isReported = async (): Promise<boolean> =>
      (await cluster.shoal('doctor')).stdout.includes(`${lost} of shoal-admin is revoked, but a node`)
    await eventually('the finding', isReported, patienceMs)
    await databaseUp()
  })

  it('does not go back to a volume that has moved since the snapshot', async () => {
    const node = await home()
    const [other = ''] = cluster.others(node)
    await takeSnapshots([node])
    await shoal('volume', 'move', 'default/data-db-0', '--to', other, '--yes')
    await databaseUp()
    await insertAndCopy('d')
    const { uid } = (await claim.volume()).metadata
    await setBack([node])
    await insertAndCopy('e')
    deepEqual([await rows(), await home(), (await claim.volume()).metadata.uid], ['a b c d e', other, uid])
  })
})
