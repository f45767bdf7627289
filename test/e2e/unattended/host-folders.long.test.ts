// A project keeps its data in host folders of a guest: nested ones, a link, a mount point and a single file. The cluster
// is lost, and the backup is restored onto a node of another name.
import { doesNotMatch, equal, match } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { TestCluster } from '../../support/clusters/cluster.ts'

const root = '/var/lib/vault'
const compose = `
name: vault
services:
  app:
    image: busybox
    restart: always
    stop_grace_period: 1s
    command: [sh, -c, 'cat /files/a /db/a /disk/a /disk/sub/a /settings /named/a > /at-start; sleep 9999']
    volumes:
      - ${root}/files:/files
      - ${root}/files/db:/db
      - ${root}/disk:/disk
      - ${root}/settings.json:/settings
      - ${root}/films:/films
      - ${root}/pipe:/pipe
      - named:/named
volumes: { named: {} }
`
const mounting = ['disk', 'disk/sub'].map((path) => `mkdir -p ${root}/${path}; mount -t tmpfs none ${root}/${path}`)

describe('e2e / host folders', function () {
  this.timeout(600_000)
  const folder = mkdtempSync(join(tmpdir(), 'shoal-host-folders-'))
  const place = [join(folder, 'backups'), '--passphrase-file', join(folder, 'words')]
  let cluster: TestCluster
  after(async () => {
    await cluster.purge()
    rmSync(folder, { recursive: true })
  })

  async function shoal(...args: readonly string[]): Promise<string> {
    const { status, stdout, stderr } = await cluster.shoal(...args)
    equal(status, 0, stdout + stderr)
    return stdout + stderr
  }
  const onNode = (...lines: readonly string[]): Promise<string> =>
    cluster.inside(cluster.names.at(-1) ?? '', 'sh', '-ec', lines.join('\n'))
  async function inApp(script: string): Promise<string> {
    await cluster.kubectl.ok(['wait', '-n', 'vault', 'pod', '--all', '--for=condition=Ready', '--timeout=90s'])
    return (await cluster.kubectl.ok(['exec', '-n', 'vault', 'deployment/app', '--', 'sh', '-ec', script])).trim()
  }

  it('names the folders that a backup lacks, and saves them on request', async () => {
    mkdirSync(join(folder, 'backups'))
    writeFileSync(join(folder, 'words'), 'four words that nobody says')
    writeFileSync(join(folder, 'compose.yaml'), compose)
    cluster = await TestCluster.up('--peers', '1', '--guests', '1')
    await cluster.kubectl.ok(['cordon', 'peer-1'])
    await onNode(
      ...mounting,
      `cd ${root}; mkdir files ssd; ln -s ${root}/ssd files/db; touch settings.json; mkfifo pipe`,
    )
    await shoal('deploy', folder)
    await inApp('for f in /files/a /db/a /disk/a /disk/sub/a /settings /named/a; do printf $((n+=1)) > $f; done')
    await inApp('touch /films/a /files/x.tmp /named/x.tmp; chown 33:33 /disk /db')
    match(await shoal('backup', '--volumes', '--dry-run'), /vault\/files +vault .* \d.* with --host-folders/)
    match(await shoal('backup', ...place, '--volumes'), /WITHOUT the host folders .*vault\/files.*--host-folders/)
    const said = await shoal(
      'backup',
      ...place,
      '--volumes',
      '--host-folders',
      '--exclude',
      `${root}/films`,
      '--exclude',
      '*.tmp',
    )
    doesNotMatch(said, /WITHOUT|films|pipe/)
  })

  it('fills them on another node before the Pod starts', async () => {
    await cluster.purge()
    cluster = await TestCluster.up('--peers', '1')
    await onNode(...mounting)
    match(await shoal('restore', ...place, '--yes'), /films begins empty: the backup leaves it out/)
    equal(await inApp('cat /at-start'), '123456')
    equal(await inApp('find /films /files /named /disk -name "*.tmp" -o -name "*.shoal-*" -o -path /films/a'), '')
    equal(await inApp('stat -c %u /disk /db'), '33\n33')
  })

  it('overwrites nothing when it is repeated', async () => {
    await inApp('printf newer > /files/a')
    match(await shoal('restore', ...place, '--yes'), /files is not empty, and keeps its contents/)
    equal(await inApp('cat /files/a'), 'newer')
  })

  it('has a schedule say what it lacks, until it includes the folders', async () => {
    const schedule = ['backup', ...place, '--volumes', '--every', '1d']
    match(await shoal(...schedule), /These backups lack the host folders/)
    match(await shoal('status'), /WITHOUT the host folders/)
    await shoal(...schedule, '--host-folders')
    doesNotMatch(await shoal('status'), /WITHOUT/)
  })
})
