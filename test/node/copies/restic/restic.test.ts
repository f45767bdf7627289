// What follows from each way in which a run of restic can end. A script produces these ends on demand;
// ../rounds/round.test.ts runs the real program.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { copyDamaged, holderFailed, resticFailed } from '../../../../node/copies/errors.ts'
import { FolderFiles } from '../../../../node/copies/repository/folder-files.ts'
import { Restic } from '../../../../node/copies/restic/restic.ts'
import { testKey } from '../../../support/copies/fixtures.ts'
import { eventually } from '../../../support/eventually.ts'

const id = 'a'.repeat(12)
const requestConfig = `
  const url = new URL("config", process.env.RESTIC_REPOSITORY.replace(/^rest:|\\/$/g, "") + "/")
  http.get(url, () => process.exit()).on("error", () => process.exit())`

describe('copies / restic / restic', () => {
  const path = process.env['PATH']
  let home: string
  let files: FolderFiles
  const lastArguments = (): string => readFileSync(join(home, 'arguments'), 'utf8')

  function running(script: string, signal = new AbortController().signal): Restic {
    // Restic is started through this program.
    writeFileSync(join(home, 'setpriv'), `#!/bin/sh\necho "$@" > '${home}/arguments'\n${script}\n`, { mode: 0o755 })
    return new Restic({ files, repository: `${testKey}-1`, password: 'p', cacheDirectory: home, signal })
  }

  beforeEach(() => {
    home = mkdtempSync(join(tmpdir(), 'shoal-restic-'))
    files = new FolderFiles(join(home, 'held'))
    process.env['PATH'] = `${home}:${path}`
  })
  afterEach(() => {
    process.env['PATH'] = path
    rmSync(home, { recursive: true })
  })

  it('counts a snapshot only if it is named and complete, and never lets restic choose the parent', async () => {
    const summary = `echo '{"message_type":"summary","snapshot_id":"${id}"}'`
    const instant = { folder: home, atMs: 0 }
    deepEqual(await running(summary).backup(instant, undefined), { id, bytes: 0 })
    match(lastArguments(), /--force/)
    await rejects(running(`${summary}; exit 3`).backup(instant, id), /cannot read all files/)
    match(lastArguments(), /--parent a+ /)
    await rejects(running('').backup(instant, id), /did not report a snapshot/)
  })

  it('accepts an incomplete snapshot only if the caller learns which files it lacks', async () => {
    const summary = `echo '{"message_type":"summary","snapshot_id":"${id}"}'`
    const named = `${summary}; echo '{"message_type":"error","item":"/v/file"}' >&2`
    const folder = join(home, 'v')
    const unread: string[] = []
    const options = { parent: undefined, onUnread: (file: string) => void unread.push(file) }
    deepEqual(await running(`${named}; exit 3`).save(folder, options), { id, bytes: 0 })
    deepEqual(unread, ['v/file'])
    await rejects(running(`${named}; exit 3`).save(folder, { parent: undefined }), resticFailed.is)
    await rejects(running(`${summary}; exit 3`).save(folder, options), resticFailed.is)
    await rejects(running(`${named}; exit 1`).save(folder, options), resticFailed.is)
  })

  it('calls a copy damaged only if the cause is not on this machine', async () => {
    await rejects(running('echo pack is damaged >&2; exit 1').check(0), copyDamaged.is)
    match(lastArguments(), /--read-data-subset=1\//)
    const ofThisMachine = ['exit 126', 'exit 1', 'echo no space left >&2; exit 1']
    for (const script of [...ofThisMachine, 'echo denied >&2; exit 126', 'echo unknown flag >&2; exit 1'])
      await rejects(running(script).check(), resticFailed.is)
    match(lastArguments(), /check --quiet\n/)
    await rejects(running('exit 1', AbortSignal.abort()).check(), { name: 'AbortError' })
  })

  it('reports a failed holder, whatever the exit status', async () => {
    files.size = () => Promise.reject(new Error('disk gone'))
    await rejects(running(`exec '${process.execPath}' -e '${requestConfig}'`).check(), holderFailed.is)
  })

  for (const [command, extracted] of [
    ['dump', 'nothing'],
    ['stats', 'part'],
  ])
    it(`ends a trial restore at its deadline while ${command} prints nothing`, async () => {
      const deadline = new AbortController()
      const started = join(home, 'started')
      const restic = running(`case "$*" in *'restic ${command}'*) touch '${started}'; exec sleep 60 ;; esac; echo data`)
      const trial = restic.restoreOnTrial(id, 1000, deadline.signal)
      await eventually(`restic ${command}`, async () => existsSync(started), 10_000)
      deadline.abort()
      equal(await trial, extracted)
    })

  it('takes no folder name that leads out of the target', async () => {
    equal(await running(`echo '[{"paths":["/a/v"]}]'`).folderName(id), 'v')
    await rejects(running(`echo '[{"paths":["/a/.."]}]'`).folderName(id), copyDamaged.is)
  })

  it('passes on failures, and removes its temporary files', async () => {
    const restic = running('case "$*" in *--help | *snapshots*) ;; *) exit 1 ;; esac')
    await rejects(restic.init(), resticFailed.is)
    await rejects(restic.restore(id, home), resticFailed.is)
    await rejects(restic.forget([id]), resticFailed.is)
    equal(existsSync(join(home, 'tmp')), false)
  })

  it('forgets snapshots only by id, and repacks nothing on a full disk', async () => {
    await rejects(running('').forget(['latest']), /the id of a snapshot/)
    for (const isFull of [true, false]) {
      await running('').prune(isFull)
      equal(lastArguments().includes('--max-repack-size=0'), isFull)
    }
  })

  it('asks for format 1 if this version of restic has a choice', async () => {
    for (const help of ['--repository-version', '']) {
      await running(`echo ${help}`).init()
      equal(lastArguments().includes('--repository-version=1'), help !== '')
    }
  })

  it('fails a restore whose notes cannot be applied', async () => {
    await rejects(running(`echo '[{"tags":["shoal-files-1:AAAA"]}]'`).restore(id, home), /header/)
  })

  it('restores sparse files only if this version of restic can', async () => {
    for (const help of ['--sparse', '']) {
      await running(`echo ${help}; echo []`).restore(id, home)
      equal(lastArguments().includes('--sparse'), help !== '')
    }
  })
})
