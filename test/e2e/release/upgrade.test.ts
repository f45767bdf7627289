// The latest release and 0.2.0, each installed on three nodes with real systemd, upgrade to this checkout under
// visitors. They have projects, volume copies, scheduled backups and a receiver, and all options have their defaults.
// The latest also has credentials that are limited to a project. The cases of a release build on each other.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { BackupStatus, UpgradeStatus } from '../../../node/base/control.ts'
import { debianArchitecture } from '../../../node/cli/installing/debian-package.ts'
import { newestCopy } from '../../../node/copies/model/copies.ts'
import type { PersistentVolume } from '../../../node/objects/generated/core-v1.ts'
import { dnsServerPort } from '../../../node/objects/services/fixed-addresses.ts'
import { highestLevel } from '../../../node/peer/limits.ts'
import { ownVersion } from '../../../node/platform/files/version.ts'
import { required } from '../../../protocol/base/assert.ts'
import { host, writeProject } from '../../bench/parts/uptime/project.ts'
import { Visitors } from '../../bench/parts/uptime/visitors.ts'
import { releasedCommit, secondReleasedCommit } from '../../runner/commits.ts'
import { builtRelease } from '../../support/cli/release.ts'
import { type SystemdMachine, SystemdMachines } from '../../support/clusters/systemd-machines.ts'
import { postgresAndNodeImage } from '../../support/images/postgres-image.ts'
import { kubectlPath } from '../../support/kubectl.ts'
import type { Sink } from '../../support/notify/sink.ts'

const root = join(import.meta.dirname, '../../..')
const platform = `linux-${debianArchitecture(process.arch)}`
const patienceMs = 600_000
const node = `/srv/shared/shoal/node_modules/node-linux-${process.arch}/bin/node`
const image = 'registry.k8s.io/pause:3.6'

/** `more` continues its service. */
const notesProject = (more = ''): string => `name: notes
services:
  notes:
    image: ${image}
    entrypoint: [/bin/sh, -c, 'while date >> /data/notes; do sleep 5; done']
    volumes: [data:/data]
${more}
volumes:
  data: { x-shoal: { copies: 1 } }`

/** Versions of that project with settings that 0.3.0 does not know. */
const laterSettings = {
  dns: '    dns: [192.168.77.1]',
  sidecar: `    network_mode: service:vpn\n  vpn: { image: '${image}' }`,
}

function podWithHostPort(port: number): string {
  const container = { name: 'trial', image, ports: [{ containerPort: 80, hostPort: port }] }
  return `run trial -n notes --image ${image} --overrides '${JSON.stringify({ spec: { containers: [container] } })}'`
}

/** What kubectl answers to the user of the project notes, which has a grant for the port 8080. */
const projectAccess: readonly (readonly [string, RegExp])[] = [
  ['exec -n notes deployment/notes -- echo inside', /^inside$/],
  [`${podWithHostPort(8080)} --dry-run=server`, /^pod\/trial created/],
  [`${podWithHostPort(8081)} --dry-run=server`, /no grant for port=8081/],
  [`run trial -n notes --image ${image} --privileged --dry-run=server`, /no grant for privileged/],
  ['annotate namespace notes --overwrite shoal.dev/grants=privileged', /Forbidden/],
  ['get secrets -n shop', /Forbidden/],
  ['get secret -n kube-system shoal-backup', /Forbidden/],
]

/** It keeps its socket, as nginx does, and exits when a query is refused. */
const steadyResolver = `const { encode } = require('./shoal/node_modules/dns-packet')
const query = encode({ type: 'query', questions: [{ type: 'A', name: 'kubernetes.default.svc.cluster.local' }] })
const socket = require('node:dgram').createSocket('udp4')
socket.connect(53, '10.96.0.10', () => setInterval(() => socket.send(query), 1000))`

/** Each probe starts a command, so it leaves the nodes time in between. */
async function until(what: string, probe: () => boolean | Promise<boolean>): Promise<void> {
  const untilMs = performance.now() + patienceMs
  while (!(await probe())) {
    ok(performance.now() < untilMs, `waited in vain for ${what}`)
    await sleep(3_000)
  }
}

/** Fills the folder that the nodes share. */
async function provideFiles(folder: string, commit: string, release: string): Promise<void> {
  const file = (name: string): string => join(folder, name)
  copyFileSync(join(release, `shoal-${ownVersion}-${platform}.tar.gz`), file('new.tar.gz'))
  execFileSync('git', ['archive', '--prefix=shoal/', '-o', file('old.tar'), commit], { cwd: root })
  execFileSync('tar', ['-xf', 'old.tar'], { cwd: folder })
  // Its launcher installs the Node and the packages of that version.
  execFileSync(file('shoal/shoal'), ['link'], { stdio: 'pipe' })
  execFileSync('tar', ['-xf', 'new.tar.gz', 'shoal/images'], { cwd: folder })
  copyFileSync(kubectlPath(), file('kubectl'))
  copyFileSync(await postgresAndNodeImage(), file('image.tar'))
  await writeProject(file('shop'), { replicas: 3, comesBack: false, hasCopy: true })
  for (const name of ['notes', 'backups', 'new']) mkdirSync(file(name))
  execFileSync('tar', ['-xf', '../new.tar.gz', '--strip-components=1'], { cwd: file('new') })
  writeFileSync(file('notes/compose.yaml'), notesProject())
  for (const [name, more] of Object.entries(laterSettings))
    writeFileSync(file(`notes/${name}.yaml`), notesProject(more))
  writeFileSync(file('resolver.cjs'), steadyResolver)
  writeFileSync(file('passphrase'), 'a passphrase for this test')
}

/** The cases for one release. `release` answers the folder with this checkout's release files. */
function upgradesFrom(commit: string, release: () => string): void {
  const isLatest = commit === releasedCommit
  let lab: SystemdMachines
  let first: SystemdMachine
  let sink: Sink | undefined
  let releasedLevel: number
  let backedUp: { readonly name: string; readonly rows: string }
  let lastReleasedBackup: string
  let firstNote: string
  let permissions: string
  let upgradedMs: number

  const last = (): SystemdMachine => required(lab.all.at(-1), 'a node')
  const onAll = (script: string): Promise<string[]> => Promise.all(lab.all.map((machine) => machine.sh(script)))
  const kubectl = (line: string): Promise<string> => first.sh(`./kubectl ${line}`)
  const status = async (): Promise<{ featureLevel: number; backup: BackupStatus }> =>
    JSON.parse(await first.sh('shoal status --json'))
  const sql = (query: string): Promise<string> =>
    kubectl(`exec -n shop service/db -- psql -h 127.0.0.1 -Atc '${query}'`)
  const rows = (): Promise<string> => sql('select id from visits order by id')
  const containers = (): Promise<string[]> =>
    onAll(
      'ctr --address /run/shoal-containerd/containerd.sock -n k8s.io tasks list | awk "{ print \\$1, \\$2 }" | sort',
    )
  const withNewDns = async (): Promise<number> =>
    (await onAll(`ss -Hlnt sport = ${dnsServerPort}`)).filter((sockets) => sockets !== '').length

  const readFirstNote = (project: string): Promise<string> =>
    kubectl(`exec -n ${project} deployment/notes -- head -n 1 /data/notes`)
  const listPermissions = (): Promise<string> => kubectl('--kubeconfig ci.kubeconfig auth can-i --list -n notes | sort')

  /** The command prints nothing while the daemon that it asks restarts. */
  async function hasUpgradedNode(): Promise<boolean> {
    const { stdout } = await first.attempt('shoal upgrade --status --json')
    const machines: UpgradeStatus['machines'] = JSON.parse(stdout || '{}')?.machines ?? []
    return machines.some(({ standing }) => standing === 'runs the new version')
  }

  /** Asks every node, since each decides for itself. */
  async function checkCredentials(): Promise<void> {
    for (const { name, address } of lab.all) {
      const answer = (user: string, line: string): Promise<string> =>
        kubectl(`--kubeconfig ${user}.kubeconfig --server https://${address}:6443 ${line} 2>&1 || true`)
      for (const [line, expected] of projectAccess) match(await answer('ci', line), expected)
      match(await answer('former', 'get pods -n shop'), /must be logged in/, `${name} accepts a revoked kubeconfig`)
    }
    equal(await listPermissions(), permissions)
  }

  async function areCopiedSince(sinceMs: number): Promise<boolean> {
    const volumes: readonly PersistentVolume[] = JSON.parse(await kubectl('get pv -o json')).items
    return volumes.filter((volume) => Date.parse(newestCopy(volume)?.at ?? '') > sinceMs).length === 2
  }

  /** Visitors come through all nodes in turn. No request may fail, no row be lost, and no container restart. */
  async function unnoticed(work: () => Promise<unknown>): Promise<void> {
    const containersBefore = await containers()
    let turn = 0
    const dial = () => lab.dial(required(lab.all[turn++ % lab.all.length], 'a node'), 443)
    const visitors = new Visitors(dial, readFileSync(join(lab.shared, 'site.crt'), 'utf8'))
    await work().finally(() => visitors.stop())
    const failures = visitors.visits
      .filter(({ failure }) => failure !== undefined)
      .map(({ kind, fromMs, failure }) => `${new Date(performance.timeOrigin + fromMs).toJSON()} ${kind}: ${failure}`)
    console.log(`      ${visitors.visits.length} requests, ${failures.length} failed`)
    deepEqual(failures, [])
    equal(await visitors.lostRows(), 0)
    deepEqual(await containers(), containersBefore)
    await onAll('systemctl status resolver')
  }

  before('install the release', async () => {
    lab = new SystemdMachines()
    await lab.start()
    await provideFiles(lab.shared, commit, release())
    first = await lab.boot()
    const others = [await lab.boot(), await lab.boot()]
    // The Node of earlier releases did not need it, so the upgrade has to install it.
    await onAll('dpkg --purge libatomic1')
    await onAll('shoal/shoal install; until shoal state; do sleep 2; done')
    await first.sh('shoal init; shoal kubeconfig --merge')
    const token = /shoal1\.\S+/.exec(await first.sh('shoal token create --uses 2'))?.[0]
    await Promise.all(others.map((machine) => machine.sh(`shoal join ${token}`)))
    for (const { name } of lab.all) await kubectl(`wait --for=create node/${name} --timeout=300s`)
    await kubectl('wait --for=condition=Ready nodes --all --timeout=300s')
    releasedLevel = (await status()).featureLevel
  })

  before('deploy the projects', async () => {
    await first.sh('shoal image load image.tar')
    await first.sh('shoal deploy ./shop; shoal deploy ./notes')
    await first.sh(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 \
      -keyout site.key -out site.crt -subj /CN=${host} -addext subjectAltName=DNS:${host}`)
    await kubectl('create -n shop secret tls site --key site.key --cert site.crt')
    const patch = { spec: { tls: [{ hosts: [host], secretName: 'site' }] } }
    await kubectl(`patch -n shop ingress web --type=merge --patch '${JSON.stringify(patch)}'`)
    await kubectl('annotate pvc --all --all-namespaces --overwrite shoal.dev/copy-every=1m')
    // Whichever node changes first, a replica looks names up there.
    await onAll('pgrep -f "^node /web-service"')
    await onAll(`systemd-run --unit resolver ${node} /srv/shared/resolver.cjs`)
  })

  if (isLatest) {
    before('give out credentials', async () => {
      await first.sh('shoal user add ci --project notes > ci.kubeconfig; shoal grant notes port=8080')
      await first.sh('shoal user add former --project shop > former.kubeconfig')
      await kubectl('--kubeconfig former.kubeconfig get pods -n shop')
      permissions = await listPermissions()
    })
  }

  before('protect them', async () => {
    firstNote = await readFirstNote('notes')
    sink = await lab.startSink()
    await first.sh(`shoal notify add ${sink.url}`)
    await sql('insert into visits select generate_series(-100, -1)')
    await first.sh('shoal backup /srv/shared/backups --every 5m --keep 99 --volumes --passphrase-file passphrase')
    backedUp = { name: required((await status()).backup.name, 'a backup'), rows: await rows() }
    await until('copies', () => areCopiedSince(0))
  })

  after(async () => {
    sink?.[Symbol.dispose]()
    await lab.end()
  })

  if (isLatest) {
    it('revokes a kubeconfig that was valid when the backup was made', async () => {
      await first.sh('shoal user revoke former --yes')
      await checkCredentials()
    })

    it('holds back settings that older nodes would ignore, while one node is upgraded manually', () =>
      unnoticed(async () => {
        await last().sh('new/shoal install')
        await checkCredentials()
        for (const { address } of [first, last()]) {
          for (const kubeconfig of ['~/.kube/config', 'ci.kubeconfig']) {
            const deploy = `new/shoal deploy --kubeconfig ${kubeconfig} --server https://${address}:6443`
            match(await first.sh(`${deploy} -f notes/dns.yaml 2>&1`), /needs a newer version than some nodes run/)
            match(await first.sh(`! ${deploy} -f notes/sidecar.yaml 2>&1`), /SHOAL_SIDECARS_UNSUPPORTED/)
          }
        }
      }))

    it('downgrades that node manually', () => unnoticed(() => last().sh('shoal/shoal install')))
  } else {
    it('refuses the upgrade while another program has the port of the new DNS server', async () => {
      const daemons = (): Promise<string[]> => onAll('systemctl show --property MainPID shoal')
      const daemonsBefore = await daemons()
      await onAll(`systemd-run --unit other socat TCP-LISTEN:${dnsServerPort} -`)
      await unnoticed(async () => {
        const said = await first.sh('! shoal upgrade new.tar.gz 2>&1').finally(() => onAll('systemctl stop other'))
        match(said, /cannot listen on port \d+: another program uses it/)
      })
      deepEqual(await daemons(), daemonsBefore)
    })
  }

  it('rolls back after the first node, with no failed request', () =>
    unnoticed(async () => {
      const upgrade = first.attempt('shoal upgrade new.tar.gz')
      await until('the first node', isLatest ? hasUpgradedNode : async () => (await withNewDns()) > 0)
      await first.sh('shoal upgrade --abort')
      match((await upgrade).stdout, /goes back to the version that it had/)
      await onAll('diff -r shoal/node/network /opt/shoal/node/network')
      equal(await withNewDns(), isLatest ? lab.all.length : 0)
      equal((await status()).featureLevel, releasedLevel)
    }))

  it('upgrades and raises the feature level, with no failed request', () =>
    unnoticed(async () => {
      lastReleasedBackup = required((await status()).backup.name, 'a backup')
      match(await first.sh('shoal upgrade new.tar.gz'), new RegExp(`all machines run version ${ownVersion}`))
      await onAll('diff -r new/node/network /opt/shoal/node/network')
      upgradedMs = Date.now()
      await until('the feature level', async () => (await status()).featureLevel === highestLevel)
      equal(await withNewDns(), lab.all.length)
    }))

  it('checks the site, goes on copying volumes, and finds no problem', () =>
    unnoticed(async () => {
      const results = 'get -n kube-system configmap shoal-site-checks --ignore-not-found -o jsonpath={.data.results}'
      await until('the site check', async () => (await kubectl(results)).includes(`${host}":{"state":"passed"`))
      await until('new copies', () => areCopiedSince(upgradedMs))
      await first.sh('shoal why')
    }))

  it('tells the receiver of a real problem and of no other, and goes on making backups', () =>
    unnoticed(async () => {
      const { messages } = required(sink, 'the receiver')
      // Any problem that began in the upgrade is due before this one.
      await kubectl('create ingress broken --rule broken.example.test/=missing:80')
      await until('a message', () => messages.length > 0)
      await until('a new backup', async () => Date.parse((await status()).backup.saved ?? '') > upgradedMs)
      const { volumes, reason, trial } = (await status()).backup
      deepEqual([volumes, reason, trial?.failure], [2, undefined, undefined])
      const text = messages.map((message) => message.text).join('\n')
      deepEqual(text.match(/^\S.*(?=, (since|from) \d)/gm), ['Ingress default/broken'], text)
    }))

  it('restores a backup that the release wrote, with its rows', async () => {
    await sql('delete from visits where id < 0')
    await first.sh(
      `shoal restore backups/${backedUp.name} --namespace shop --replace-data --yes --passphrase-file passphrase`,
    )
    await kubectl('wait -n shop --for=condition=Ready pods --field-selector status.phase=Running --timeout=300s')
    equal(await rows(), backedUp.rows)
  })

  it("starts a clone from the release's last backup", async () => {
    const backup = `backups/${lastReleasedBackup} --passphrase-file passphrase`
    await first.sh(`shoal restore ${backup} --namespace notes --as old-notes --yes`)
    await kubectl('wait -n old-notes --for=condition=Available deployment/notes --timeout=300s')
    equal(await readFirstNote('old-notes'), firstNote)
  })

  if (isLatest) {
    it('keeps the limits of credentials and a revocation, also after the restore', checkCredentials)

    it("lets the project's user deploy with the settings that were held back", async () => {
      await first.sh('shoal deploy --kubeconfig ci.kubeconfig -f notes/sidecar.yaml')
      equal(await first.sh('shoal exec --kubeconfig ci.kubeconfig -p notes notes head -n 1 /data/notes'), firstNote)
    })
  }
}

describe('e2e / release / upgrade', function () {
  this.timeout(1_800_000)
  let work: string
  let release: string

  before(async () => {
    work = mkdtempSync(join(tmpdir(), 'shoal-release-upgrade-'))
    release = await builtRelease(work, '--only', platform)
  })
  after(() => rmSync(work, { recursive: true }))

  for (const commit of [releasedCommit, secondReleasedCommit]) {
    describe(`from ${commit}`, () => upgradesFrom(commit, () => release))
  }
})
