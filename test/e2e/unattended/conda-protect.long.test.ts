// Types docs/protect.md, with WordPress and MariaDB on real clusters and SeaweedFS as the bucket. In place of a person,
// flags give the passphrase and the confirmations.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { printed } from '../../support/buckets/keepers.ts'
import { Seaweed } from '../../support/buckets/seaweed.ts'
import { openWithin } from '../../support/buckets/within-machines.ts'
import { run, TestCluster } from '../../support/clusters/cluster.ts'
import { pageBlocks } from '../../support/docs/start-page.ts'
import { eventually } from '../../support/eventually.ts'
import { wordpressArchives } from '../../support/images/wordpress-images.ts'
import { kubectlPath } from '../../support/kubectl.ts'
import { projectFolder } from '../../support/projects/folders.ts'

const root = join(import.meta.dirname, '../../..')
const page = readFileSync(join(root, 'docs/protect.md'), 'utf8')
const [composeBlock = '', compose = ''] = /^```yaml\n([^]*?)^```$/m.exec(page) ?? []
const waitMs = 900_000

const person = `set -e -o pipefail
shoal() {
  case "$1 $2" in
    'backups list') ;;
    backup*) set -- "$@" --passphrase-file words ;;
    restore*) set -- "$@" --passphrase-file words --yes ;;
    undeploy*) set -- "$@" --yes ;;
  esac
  command shoal "$@"
}`

const install = `
require ABSPATH . 'wp-admin/includes/upgrade.php';
function wp_new_blog_notification() {}
wp_install('Blog', 'anna', 'anna@example.com', false);`

/** PHP that publishes a post with a photo. */
const publish = (name: string): string => `
wp_upload_bits('${name}.jpg', null, 'photo of a ${name}', '2026/05');
wp_insert_post(['post_title' => 'My ${name}', 'post_status' => 'publish']);`

const deleteCat = `
wp_delete_post(get_page_by_path('my-cat', OBJECT, 'post')->ID, true);
wp_delete_file(WP_CONTENT_DIR . '/uploads/2026/05/cat.jpg');`

describe('e2e / unattended / the guide "Protect your data"', function () {
  this.timeout(2 * waitMs)
  this.bail(true)
  const blocks = pageBlocks(page.replace(composeBlock, '')).map(({ commands }) => commands)
  const seaweed = new Seaweed()
  const folder = projectFolder({
    'compose.yaml': compose,
    '.env': 'DB_PASSWORD=secret',
    words: 'four words that nobody says',
  })
  const running = new Map<TestCluster, () => void>()
  /** The one that the commands go to. */
  let cluster: TestCluster
  let beforeMistake = ''

  async function up(peers: number): Promise<void> {
    cluster = await TestCluster.up('--peers', String(peers))
    running.set(cluster, await openWithin(cluster, seaweed.endpoint))
  }

  async function loseClusters(): Promise<void> {
    for (const [one, close] of running) {
      running.delete(one)
      close()
      await one.purge()
    }
  }

  async function sh(script: string): Promise<string> {
    const PATH = [root, dirname(kubectlPath()), process.env['PATH']].join(':')
    const variables = { ...seaweed.environment, PATH, SHOAL_HOME: cluster.home, KUBECONFIG: cluster.kubeconfig }
    const lines = [person, `cd ${folder}`, script.replaceAll('14:00', beforeMistake)]
    return printed(await run('bash', ['-c', lines.join('\n')], { ...process.env, ...variables }, undefined, waitMs))
  }

  /** Types the first block of the page that matches and has not been typed yet. */
  function type(expected: RegExp): Promise<string> {
    const commands = blocks.find((block) => expected.test(block)) ?? ''
    match(commands, expected)
    blocks.splice(blocks.indexOf(commands), 1)
    return sh(commands)
  }

  async function inWordpress(code: string, isInstalling = false): Promise<void> {
    const start = `define('WP_INSTALLING', ${isInstalling}); define('WP_SITEURL', 'http://localhost');`
    const script = `${start} require '/var/www/html/wp-load.php'; ${code}`
    printed(await cluster.shoal('exec', '-p', 'blog', 'web', 'php', '-r', script))
  }

  /** The posts that the site serves, and its uploads. */
  async function site(): Promise<{ readonly posts: readonly string[]; readonly uploads: readonly string[] }> {
    await sh('shoal start --wait')
    const feed = await sh(`shoal exec web wget -qO- 'http://localhost/?feed=rss2'`)
    const uploads = await sh('shoal exec web grep -rh . /var/www/html/wp-content/uploads')
    return { posts: feed.match(/(?<=<title>My )\w+/g) ?? [], uploads: uploads.trim().split('\n').sort() }
  }

  before(async () => {
    await seaweed.start()
    await up(2)
    for (const archive of wordpressArchives) printed(await cluster.shoal('image', 'load', archive))
  })
  after(() => loseClusters().finally(() => seaweed.stop()))

  it('deploys the example', async () => {
    await type(/shoal deploy/)
    await inWordpress(install, true)
    await inWordpress(publish('cat'))
    await sh(`shoal exec web sh -c 'cd /var/www/html/wp-content/uploads; mkdir cache; echo cached > cache/page'`)
    deepEqual(await site(), { posts: ['cat'], uploads: ['cached', 'photo of a cat'] })
  })

  it('schedules backups', async () => {
    match(await type(/--every 1d/), /\/var\/lib\/blog\/uploads/)
    beforeMistake = new Date().toISOString()
  })

  it('starts the project on trial', async () => {
    const hasEnded = async (): Promise<boolean> =>
      /last restored and started|FAILED/.test(await sh('sleep 5; shoal status'))
    await eventually('the trial to end', hasEnded, waitMs)
    doesNotMatch(await sh('shoal status'), /FAILED/)
  })

  it('gets a photo back that the newest backup no longer has', async () => {
    await inWordpress(deleteCat + publish('dog'))
    await sh('shoal backup s3://backups/home --every 1d --volumes --host-folders --exclude /var/lib/blog/uploads/cache')
    const listed = await type(/backups extract/)
    match(listed, /uploads\/2026\/05\/cat\.jpg/)
    doesNotMatch(listed, /dog\.jpg|cache\/page/)
    await type(/shoal cp/)
    deepEqual(await site(), { posts: ['dog'], uploads: ['cached', 'photo of a cat', 'photo of a dog'] })
  })

  it('extracts files from a volume copy', async () => {
    match(await type(/volume extract/), /ibdata1/)
    ok(existsSync(join(folder, 'saved/db/blog/wp_posts.ibd')))
  })

  it('finds the deleted post in a clone, and leaves production alone', async () => {
    const titles = await type(/--as blog-test/)
    deepEqual(titles.match(/^My \w+/gm), ['My cat'])
    deepEqual((await site()).posts, ['dog'])
  })

  it('returns the database and the uploads to the earlier state', async () => {
    await type(/--replace-data/)
    deepEqual(await site(), { posts: ['cat'], uploads: ['cached', 'photo of a cat'] })
  })

  it('rehearses in a second cluster, which writes no backups', async () => {
    const backups = await sh('shoal backups list s3://backups/home')
    await up(1)
    await type(/--rehearse/)
    deepEqual(await site(), { posts: ['dog'], uploads: ['photo of a dog'] })
    equal(await sh('shoal backups list s3://backups/home'), backups)
  })

  it('reads the bucket without a cluster, also with plain restic', async () => {
    await loseClusters()
    rmSync(join(folder, 'cat.jpg'))
    await sh('shoal backups extract s3://backups/home /var/lib/blog/uploads/2026/05/cat.jpg --at 14:00')
    equal(readFileSync(join(folder, 'cat.jpg'), 'utf8'), 'photo of a cat')
    const open = 'eval "$(shoal backups restic-env s3://backups/home blog/db)"'
    match(await sh(`${open}; restic --no-lock --no-cache ls "$SNAPSHOT"`), /wp_posts\.ibd/)
  })

  it('replaces the lost cluster', async () => {
    await up(1)
    await type(/shoal restore \S+$/m)
    deepEqual(await site(), { posts: ['dog'], uploads: ['photo of a dog'] })
  })

  it('has typed every block', () => deepEqual(blocks, []))
})
