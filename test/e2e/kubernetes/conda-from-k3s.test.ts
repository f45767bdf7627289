// The guide "Move from k3s", typed as it stands: twice to another machine and back, then on the same machine and back.
// The export comes from a real kube-apiserver with its controllers, and the data from a real PostgreSQL. Needs root.
import { deepEqual, equal, match, notEqual, ok, rejects } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { quoted } from '../../../node/platform/standing-shells.ts'
import { type SshMachine, SshMachines } from '../../support/clusters/ssh-machines.ts'
import { missingLines, type PageBlock, pageBlocks, Shell } from '../../support/docs/start-page.ts'
import { eventually } from '../../support/eventually.ts'
import { officialPostgresImage } from '../../support/images/postgres-image.ts'
import { psqlOnK3s, startK3s, wikiChart } from '../../support/k3s/server.ts'

const docs = join(import.meta.dirname, '../../../docs')
const blocks = pageBlocks(readFileSync(join(docs, 'from-k3s.md'), 'utf8'))
const [exportAll, create, dryRun, apply, stopK3s, copy, trySite, publish, ...laterBlocks] = blocks
const [copyBack, startAgain, installHere, uninstallHere, backUp, ...untyped] = laterBlocks

const stepTimeoutMs = 600_000
const rowsEachTime = 1000

/** The warnings of each object, in the output of the dry run. */
function warningsIn(output: string): ReadonlyMap<string, string> {
  const found = output.matchAll(/((?:^Warning: .*\n)+)(\S+) serverside-applied \(server dry run\)/gm)
  return new Map([...found].map(([, warnings = '', object = '']) => [object, warnings]))
}

describe('e2e / kubernetes / move from k3s', function () {
  this.timeout(2 * stepTimeoutMs)
  this.bail(true)
  const lab = new SshMachines()
  let laptop: SshMachine
  let k3s: SshMachine
  /** The machine on which Shoal runs. */
  let target: SshMachine
  let shell: Shell
  let endK3s: (() => Promise<void>) | undefined
  /** The database has acknowledged the rows from 1 to this one. */
  let rows = 0

  // The shell's own input holds the commands that follow.
  const run = async (commands: string): Promise<string> =>
    (await shell.run(`{\n${commands}\n} < /dev/null`, stepTimeoutMs)).trim()

  /** Types a block. Its reader has a terminal for the passphrase, and this shell has none. */
  async function type(block: PageBlock | undefined): Promise<string> {
    ok(block !== undefined)
    const commands = block.commands.replaceAll('/mnt/backups', '$& --passphrase-file /mnt/passphrase')
    const output = await run(commands.replaceAll('new.example.org', target.address))
    deepEqual(missingLines(block, output), [], output)
    return output
  }

  const visit = (host: string, path: string, flags: string): Promise<string> =>
    laptop.sh(`curl -s -m 30 -H 'Host: ${host}' ${flags} http://${target.address}${path}`)
  const onK3s = (sql: string): Promise<string> => k3s.sh(`${psqlOnK3s} ${quoted(sql)}`)
  const onShoal = (sql: string): Promise<string> => visit('shop.example.org', '/cgi-bin/sql', `-d ${quoted(sql)}`)

  /** Checks that the database has all rows, and adds more. */
  async function checkAndAddRows(ask: typeof onK3s): Promise<void> {
    const answers = async (): Promise<boolean> => (await ask('select 1').catch(String)) === '1'
    await eventually('the database', answers, 180_000)
    equal(await ask('select count(distinct n) from orders'), String(rows))
    equal(await ask(`insert into orders select generate_series(${rows + 1}, ${rows + rowsEachTime})`), '')
    rows += rowsEachTime
  }

  async function checkAndApply(): Promise<void> {
    await run(`shoal image load ${await officialPostgresImage()}`)
    const output = await type(dryRun)
    const warnings = warningsIn(output)
    const expected = {
      'configmap/coredns-custom': /`log` has no effect/,
      'service/admin': /service\.middlewares/,
      'service/api': /192\.0\.2\.10.*shoal\.dev\/on-peers/,
      'helmchart.helm.cattle.io/wiki': /helm upgrade/,
      'ingressroute.traefik.io/legacy': /do not protect Ingresses/,
      'ingress.networking.k8s.io/legacy': /router\.middlewares.*503/,
      'middleware.traefik.io/password': /annotation/,
      'middleware.traefik.io/second-password': /annotation/,
    }
    for (const [object, text] of Object.entries(expected)) match(warnings.get(object) ?? '', text, output)
    const unexpected = [...warnings].filter(([object]) => !(object in expected))
    deepEqual(unexpected, [])
    equal(await run('kubectl -n shop get secrets,services,pvc,ingresses,deployments -o name'), '')

    await type(apply)
    equal(await run('kubectl get pods,cronjobs --all-namespaces -o name'), '')
  }

  async function copyAndSwitch(): Promise<void> {
    await type(copy)
    await type(trySite)
    await checkAndAddRows(onShoal)
    equal(await visit('admin.example.org', '/', `-o /dev/null -w '%{http_code}'`), '503')
    equal(await visit('legacy.example.org', '/index.html', `-o /dev/null -w '%{http_code}'`), '503')
    await type(publish)
    equal(await visit('api', ':8080/', '--retry 20 --retry-all-errors'), 'shop')
  }

  before(async () => {
    deepEqual(untyped, [])
    laptop = await lab.start()
    k3s = await lab.machineForPods('k3s')
    target = await lab.machineForPods('new')
    endK3s = await startK3s(k3s)
    const onLaptop = lab.shell({})
    const clone = (await onLaptop.run('pwd').finally(() => onLaptop.end())).trim()
    await laptop.sh(`tar -c -C ~ .ssh | ssh ${k3s.address} tar -x`)
    // As an editor on Windows saves it.
    await k3s.sh(`set -e; sed '1s/^/\\xef\\xbb\\xbf/; s/$/\\r/' ${docs}/examples/from-k3s.jq > ~/from-k3s.jq
      mount -t tmpfs tmpfs /mnt; mkdir /mnt/backups; echo 'a passphrase for this test' > /mnt/passphrase`)
    const environment = { PATH: `/usr/local/bin:/usr/sbin:/usr/bin:${clone}`, HOME: '/run/home/root' }
    shell = new Shell('the k3s server', 'nsenter', k3s.entering('exec bash'), environment)
    const createTable = 'create table if not exists orders (n int)'
    await eventually('PostgreSQL', async () => (await onK3s(createTable).catch(String)) === '', 180_000)
    await checkAndAddRows(onK3s)
  })
  after(async () => {
    shell?.end()
    await lab.end().finally(endK3s)
  })

  it("exports the owner's objects, and none of k3s's", async () => {
    await type(exportAll)
    match(await run(`jq -c '.items[] | select(.kind == "StatefulSet")' k3s.json`), /"managedFields".*"status"/)
    const namesIn = async (file: string): Promise<readonly string[]> =>
      (await run(`jq -r '.kind + " " + .metadata.name' ${file} | sort -u`)).split('\n')
    deepEqual(await namesIn('workloads.json'), ['CronJob report', 'Deployment web', 'Pod toolbox', 'StatefulSet db'])
    deepEqual(await namesIn('base.json'), [
      'CustomResourceDefinition helmcharts.helm.cattle.io',
      'CustomResourceDefinition ingressroutes.traefik.io',
      'CustomResourceDefinition middlewares.traefik.io',
      'Namespace shop',
      'ServiceAccount ci',
      'ServiceAccount default',
    ])
    deepEqual(await namesIn('objects.json'), [
      ...['ConfigMap coredns-custom', 'ConfigMap web', 'ConfigMap wiki'],
      ...['HelmChart wiki', 'Ingress admin', 'Ingress legacy', 'Ingress web', 'IngressRoute legacy'],
      ...['Middleware password', 'Middleware second-password', 'PersistentVolume photos'],
      ...['data-db-0', 'photos', 'wiki'].map((name) => `PersistentVolumeClaim ${name}`),
      ...['Secret ci', 'Secret db', 'Secret sh.helm.release.v1.wiki.v1'],
      ...['Service admin', 'Service api', 'Service db', 'Service web'],
    ])
    match(await run('cat skipped.txt'), /^Job shop\/migrate$/m)
  })

  it('creates the cluster on another machine', () => type(create))
  it('lists the differences in a dry run, and applies the objects without starting a Pod', checkAndApply)

  it('starts no workload while a folder is missing', async () => {
    await type(stopK3s)
    await rejects(onK3s('select 1'), /connection to server .* failed/)
    await run(`cp volumes.txt all; sed -i '$s/$/-missing/' volumes.txt`)
    await rejects(type(copy), /-missing: Cannot open/)
    equal(await run('mv all volumes.txt; kubectl get statefulsets --all-namespaces -o name'), '')
  })

  it('brings every row, and switches the traffic', copyAndSwitch)

  it('keeps the reclaim policies', async () => {
    const volumes = await run('kubectl get pv')
    match(volumes, /Retain +Bound +default\/wiki/)
    match(volumes, /Delete +Bound +shop\/data-db-0/)
  })

  it('keeps newer data when the copy is repeated', async () => {
    await run('mkdir page; touch page/newer; tar -c -C page . | shoal volume restore default/wiki - --yes')
    await type(copy)
    match(await run('shoal volume backup default/wiki - | tar -tz'), /newer/)
    await checkAndAddRows(onShoal)
  })

  it('keeps cluster IPs and shared storage, issues new tokens, and lets Helm continue', async () => {
    equal(await run('kubectl -n shop get service web -o jsonpath={.spec.clusterIP}'), '10.43.7.7')
    match(await run('kubectl get pv photos'), /Retain +Bound +default\/photos/)
    const token = await run('kubectl -n kube-system get secret ci -o jsonpath={.data.token}')
    notEqual(token, '')
    equal(await run(`grep -cF ${token} k3s.json || true`), '0')
    await run(`helm upgrade wiki ${wikiChart} --set title=second --force-conflicts`)
    equal(await run('kubectl get configmap wiki -o jsonpath={.data.title}'), 'second')
  })

  it('has every row in the next backup', async () => {
    match(await type(backUp), new RegExp(`^ *${rows}\n\\(1 row\\)`, 'm'))
  })

  it('goes back to k3s, with the rows that were written meanwhile', async () => {
    await type(copyBack)
    await type(startAgain)
    await checkAndAddRows(onK3s)
  })

  it('refuses to replace the data of k3s a second time', () => rejects(type(copyBack), /cannot access 'copied.txt'/))

  it('moves again with the rows that k3s has added, and goes back again', async () => {
    for (const block of [stopK3s, copy, trySite]) await type(block)
    await checkAndAddRows(onShoal)
    for (const block of [copyBack, startAgain]) await type(block)
    await checkAndAddRows(onK3s)
  })

  it('replaces k3s on its own machine', async () => {
    await target.sh('systemctl stop shoal')
    target = k3s
    await run('cd; rm -r move')
    for (const block of [exportAll, stopK3s, installHere]) await type(block)
    await checkAndApply()
    await copyAndSwitch()
  })

  it('gives that machine back to k3s', async () => {
    for (const block of [copyBack, uninstallHere, startAgain]) await type(block)
    await checkAndAddRows(onK3s)
    equal(await k3s.sh('nft list tables; ls /var/lib/kubelet'), 'pods')
  })
})
