// A claim is moved to a guest and back, and restored into a new cluster. No backup in between stores its data again,
// and a laptop gets a file from its copies.
import { equal, match, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { inKeeper, printed, startKeeper } from '../../support/buckets/keepers.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { projectFolder } from '../../support/projects/folders.ts'

const fileBytes = 20_000_000

describe('e2e / unattended / backups of a volume that is replaced', function () {
  this.timeout(900_000)
  const folder = projectFolder({ 'backups/': '', words: 'four words that nobody says' })
  const place = [join(folder, 'backups'), '--passphrase-file', join(folder, 'words')]
  let cluster: TestCluster
  let digest = ''
  const shoal = async (...args: readonly string[]): Promise<string> => printed(await cluster.shoal(...args))
  const asLaptop = (): readonly string[] => ['--kubeconfig', cluster.kubeconfig]

  /** Hard links count once. */
  function storedBytes(): number {
    const args = [join(folder, 'backups/volumes'), '-type', 'f', '-printf', '%s %i\n']
    const files = new Set(execFileSync('find', args, { encoding: 'utf8' }).trim().split('\n'))
    return files.values().reduce((sum, line) => sum + Number.parseInt(line, 10), 0)
  }

  async function assertNothingSentAgain(...flags: readonly string[]): Promise<void> {
    const before = storedBytes()
    await shoal('backup', ...place, '--volumes', ...flags)
    const addedBytes = storedBytes() - before
    ok(addedBytes > 0 && addedBytes < fileBytes / 100, `${addedBytes} bytes were added`)
  }

  before(async () => {
    cluster = await TestCluster.up('--peers', '1', '--guests', '1')
    await startKeeper(cluster, 'peer-1', 'photos')
    digest = await inKeeper(cluster, 'photos', `head -c ${fileBytes} /dev/urandom | tee /data/file | sha256sum`)
    await shoal('backup', ...place, '--volumes')
  })
  after(() => cluster.purge())

  it('after a move to a guest', async () => {
    await shoal('volume', 'move', 'shop/photos', '--to', 'peer-2', '--yes')
    await assertNothingSentAgain()
  })

  it("after the move back, into a laptop's folder", async () => {
    await shoal('volume', 'move', 'shop/photos', '--to', 'peer-1', '--yes')
    await assertNothingSentAgain(...asLaptop())
  })

  it("extracts a file from a guest's compressed copy", async () => {
    await cluster.kubectl.ok(['annotate', '-n', 'shop', 'pvc/photos', 'shoal.dev/copies=1'])
    const record = () => cluster.kubectl.ok(['get', 'pv', '-o', String.raw`jsonpath={..shoal\.dev/copy-record}`])
    const hasCopy = async (): Promise<boolean> => /"holder":"peer-2"[^[]*\[\{/.test(await record())
    await eventually('a copy on the guest', hasCopy, 300_000)
    match(await record(), /"holder":"peer-2".*"format":2/)
    match(await shoal('volume', 'files', 'shop/photos'), /20\.0 MB {2}file\n/)
    await shoal('volume', 'extract', 'shop/photos', 'file', folder, ...asLaptop())
    equal(`${hash('sha256', readFileSync(join(folder, 'file')))}  -`, digest)
  })

  it('after a restore into a new cluster', async () => {
    await cluster.purge()
    cluster = await TestCluster.up('--peers', '1')
    await shoal('restore', ...place, '--yes')
    equal(await inKeeper(cluster, 'photos', 'sha256sum < /data/file'), digest)
    await assertNothingSentAgain()
  })
})
