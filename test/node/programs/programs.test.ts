// The versions of a machine's programs, from the survey to what `shoal doctor` says.
import { deepEqual, equal, match } from 'node:assert/strict'
import { existsSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { onNodes } from '../../../node/base/findings/finding.ts'
import { withPrograms } from '../../../node/control/program-findings.ts'
import type { Node, PersistentVolume } from '../../../node/objects/generated/core-v1.ts'
import { unhealthFinding } from '../../../node/objects/nodes/health.ts'
import { outputOf } from '../../../node/platform/piped-programs.ts'
import { keepShells, runCommand } from '../../../node/platform/processes.ts'
import { packages } from '../../../node/programs/model/catalog.ts'
import { versionPhrases } from '../../../node/programs/model/findings.ts'
import { restartAnnotation } from '../../../node/programs/model/restarts.ts'
import { isOlder, versionIn, type Versions, versionsOf, versionsText } from '../../../node/programs/model/versions.ts'
import { surveyPrograms } from '../../../node/programs/survey.ts'
import { copiedVolume, makeAssignment, makeRepository, makeSnapshot } from '../../support/copies/fixtures.ts'

const annotated = (name: string, value: string): Node => ({
  metadata: { name, annotations: { 'shoal.dev/programs': value } },
})
const needed = Object.fromEntries(
  packages.filter(({ isOptional }) => isOptional !== true).map(({ name }) => [name, '99']),
)
const nodeWith = (name: string, versions: Versions): Node => annotated(name, versionsText({ ...needed, ...versions }))
const findings = (nodes: readonly Node[], volumes: readonly PersistentVolume[] = []): string[] =>
  withPrograms({ findings: [], views: [] }, nodes, volumes).findings.map((finding) => finding.text)

describe('programs', () => {
  const before = { PATH: process.env['PATH'], LC_ALL: process.env['LC_ALL'] ?? '' }
  let folder: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-programs-'))
  })
  afterEach(() => {
    Object.assign(process.env, before)
    rmSync(folder, { recursive: true })
  })

  it('reads versions as the programs print them, and compares them as numbers', () => {
    for (const [output, version] of Object.entries({
      'containerd github.com/containerd/containerd 1.6.20~ds1 1.6.20~ds1-1+deb12u3': '1.6.20',
      'containerd github.com/containerd/containerd/v2 v2.1.4 75cb2b7': '2.1.4',
      'ip utility, iproute2-6.1.0, libbpf 1.1.2': '6.1.0',
      'nftables v1.0.6 (Lester Gooch #5)': '1.0.6',
      'dumpe2fs 1.47.0 (5-Feb-2023)': '1.47.0',
      'stat (uutils coreutils) 0.2.2': '0.2.2 (uutils)',
      'BusyBox v1.35.0 multi-call binary.': 'BusyBox',
    }))
      equal(versionIn(output, 0), version)
    deepEqual(
      ['0.9.6', '0.12', '0.12.1', '1.0', 'installed'].filter((one) => isOlder(one, '0.12')),
      ['0.9.6'],
    )
  })

  it('reads version 1 of the annotation, without what is no version', () => {
    deepEqual(versionsOf(annotated('a', 'v1,restic=0.12.1,tar=\u001B[2J,runc')), { restic: '0.12.1' })
    equal(versionsOf(annotated('a', 'v2,restic=1')), undefined)
  })

  it('follows an upgrade, and starts no program that has no version', async () => {
    function install(name: string, script: string): void {
      writeFileSync(join(folder, 'new'), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
      renameSync(join(folder, 'new'), join(folder, name))
    }
    process.env['PATH'] = folder
    install('upnpc', ': > "$0.started"')
    install('restic', 'echo restic 0.12.1')
    install('runc', 'exit 1')
    install('containerd', 'echo containerd 1.7 without ctr')
    deepEqual(await surveyPrograms(), { restic: '0.12.1', runc: 'failing', miniupnpc: 'installed' })
    install('restic', 'echo restic 0.18.0')
    equal((await surveyPrograms())['restic'], '0.18.0')
    equal(existsSync(join(folder, 'upnpc.started')), false)
  })

  it('names the machines whose programs do not do, and not those of older daemons', () => {
    const old = { restic: '0.11.0' }
    const nodes = [
      nodeWith('a', old),
      nodeWith('b', { ...old, rsync: '', tar: 'BusyBox' }),
      { metadata: { name: 'c' } },
    ]
    deepEqual(
      findings(nodes).map((one) => one.split(', and')[0]),
      ['a, b: restic 0.11.0 is older than 0.12', 'b: rsync is missing or incomplete', 'b: tar is replaced by BusyBox'],
    )
    const machines = [
      { machine: 'a', versions: { ...old, tar: '1.34' } },
      { machine: 'b', versions: { tar: '1.34' } },
    ]
    deepEqual(versionPhrases(machines), ['restic 0.11.0 (a) / missing (b)', 'tar 1.34'])
  })

  it('blames the installed file of a program that fails, whose process may still be running', () => {
    const said = findings([nodeWith('a', { containerd: 'failing' })]).join()
    match(said, /^a: the installed file of containerd cannot be run.*apt install --reinstall containerd$/)
  })

  it('does not advise restarting a runtime that has not worked since it was replaced', () => {
    function said(stage: string, cause: 'runtime' | 'slowDisk' = 'runtime', name = 'a'): string {
      const restart = JSON.stringify({ program: 'containerd', version: '2.1.9', stage, sinceMs: 1, reason: '' })
      const node: Node = { metadata: { name, annotations: { [restartAnnotation]: restart } } }
      const unhealthy = onNodes(['a'], unhealthFinding('a', { cause, isExcluded: false }))
      return withPrograms({ findings: [unhealthy], views: [] }, [node], []).findings[0]?.text ?? ''
    }
    for (const stage of ['restarting', 'failed'])
      match(said(stage), /was replaced on disk, and it has not worked since\. Install a version that works/)
    match(said('waiting'), /does not respond\. .*systemctl restart shoal-containerd/)
    match(said('restarting', 'runtime', 'b'), /does not respond\. .*systemctl restart shoal-containerd/)
    match(said('restarting', 'slowDisk'), /hangs\. Check the disk/)
  })

  it('says beforehand which machine cannot read which copies', () => {
    const volumeIn = (format?: number): PersistentVolume =>
      copiedVolume({
        assignment: makeAssignment(),
        record: { repositories: [makeRepository('b', [makeSnapshot(1)], { format })] },
      })
    const old = nodeWith('b', { restic: '0.12.1' })
    match(findings([old], [volumeIn()]).join(), /^b: restic before 0.14 cannot read the copies of default\/data/)
    deepEqual(findings([old], [volumeIn(1)]), [])
    deepEqual(findings([nodeWith('b', { restic: '0.14.0' })], [volumeIn(2)]), [])
  })

  it('are started in the C locale in every way', async () => {
    process.env['LC_ALL'] = 'de_DE.UTF-8'
    const direct = await runCommand('printenv', ['LC_ALL'])
    const release = keepShells(1)
    const byShell = await runCommand('printenv', ['LC_ALL']).finally(release)
    deepEqual([direct.stdout, byShell.stdout, await text(outputOf('printenv', ['LC_ALL']))], ['C\n', 'C\n', 'C\n'])
  })
})
