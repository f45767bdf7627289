// Each command that goes back points to the right one when it is the wrong one.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { declaredErrors } from '../../../node/base/errors.ts'
import { mistakes, otherWaysBack, waysBack } from '../../../node/cli/going-back.ts'
import { verbs } from '../../../node/cli/verbs/registry.ts'
import { noSuchClaim } from '../../../node/control/errors.ts'
import { handling } from '../../../node/control/handlers.ts'
import { otherPeerFailed } from '../../../node/kubelet/remote/errors.ts'
import { recoveryNotNeeded } from '../../../node/peer/errors.ts'
import { ambiguousObject, noSuchChange } from '../../../node/undo/errors.ts'
import { TestCommand } from '../../support/cli/command.ts'
import { referencePages } from '../../support/docs/reference-pages.ts'

const nameOf = (usage: string): string => usage.replace(/^shoal /, '').replace(/ [^a-z].*/, '')

describe('cli / going back', () => {
  let command: TestCommand
  beforeEach(() => (command = new TestCommand()))
  afterEach(() => command.end())

  /** The exit status, and the ways that the error names. */
  async function pointers(...argv: readonly string[]): Promise<readonly (number | string)[]> {
    const { status, err } = await command.ask(...argv)
    const lines = err.flatMap((text) => text.split('\n'))
    const named = (line: string) => Object.entries(waysBack).filter(([, way]) => line === `  ${way.join(': ')}`)
    return [status, ...lines.flatMap(named).map(([way]) => way)]
  }

  it('every way is a command with these flags, points to others, and is pointed to', () => {
    const pointedTo = Object.values(mistakes).flatMap((errors) => Object.values(errors).flat())
    deepEqual(new Set(pointedTo), new Set(Object.keys(waysBack)))
    deepEqual(new Set(Object.keys(mistakes)), new Set(Object.values(waysBack).map(([, line]) => nameOf(line))))
    for (const [, line] of Object.values(waysBack)) {
      const verb = verbs.find(({ usage }) => nameOf(usage) === nameOf(line))
      ok(verb, line)
      const declared = verb.flags.flatMap(([syntax]) => syntax.split(/,? /))
      for (const flag of line.match(/--\S+/g) ?? []) ok(declared.includes(flag), line)
    }
  })

  it('every error in the table is declared', async () => {
    // That loads the errors of all zones.
    await referencePages()
    const codes = new Set<string>(declaredErrors().map(({ code }) => code))
    const named = Object.values(mistakes).flatMap((errors) => Object.keys(errors))
    deepEqual(
      named.filter((code) => !codes.has(code)),
      [],
    )
  })

  it('the help of each ends with the others, and that of other commands does not', async () => {
    for (const name of Object.keys(mistakes)) {
      const { out } = await command.run(...name.split(' '), '--help')
      ok(out.join('\n').endsWith(`\n${otherWaysBack(name).join('\n')}`), name)
    }
    match(
      (await command.run('rollback', '--help')).out.join('\n'),
      /its data to a backup: shoal restore .* --replace-data/,
    )
    doesNotMatch((await command.run('ps', '--help')).out.join('\n'), /go back/)
  })

  it('points from a command line that fits another command', async () => {
    deepEqual(await pointers('recover', 'shop/data'), [2, 'copy', 'project', 'undo', 'cluster'])
    ok((await pointers('restore', 'shop/data', 'data.tar.gz')).includes('archive'))
    ok((await pointers('volume', 'restore', 'shop/data')).includes('copy'))
    deepEqual(await pointers('volume', 'recover', 'peer-1'), [2, 'project', 'quorum'])
    const { status, err } = await command.run('rollback', 'shop/data')
    equal(status, 2)
    match(err.join('\n'), /SHOAL_BAD_ARGUMENT\)\nOther ways[^]*shoal volume recover PROJECT\/VOLUME/)
  })

  it('points from a file that is meant for another command', async () => {
    const archive = join(command.directory, 'data.tar.gz')
    writeFileSync(archive, gzipSync(Buffer.alloc(1024)))
    deepEqual(await pointers('restore', archive), [2, 'archive', 'copy', 'undo'])
    deepEqual(await pointers('restore', join(command.directory, 'shop')), [
      1,
      'project',
      'rollback',
      'undo',
      'copy',
      'savedFile',
    ])
    deepEqual(await pointers('volume', 'restore', 'shop/data', command.directory), [2, 'project', 'savedFile', 'copy'])
  })

  it("points from the daemon's refusal, but not from one that no other command avoids", async () => {
    await command.serve(
      handling({
        previewRecovery: () => Promise.reject(recoveryNotNeeded.make({ reachable: ['peer-1'] })),
        claim: ({ query }) => Promise.reject(noSuchClaim.make(query)),
        revertVolume: () => Promise.reject(otherPeerFailed.make({ peer: 'peer-1', reason: 'no such earlier version' })),
        undo: ({ body }) =>
          Promise.reject(
            body.what === '3' ? noSuchChange.make({ id: '3' }) : ambiguousObject.make({ what: 'web', places: [] }),
          ),
      }),
    )
    deepEqual(await pointers('recover'), [1, 'copy', 'project', 'undo'])
    deepEqual(await pointers('volume', 'recover', 'shop/data'), [1, 'undo'])
    deepEqual(await pointers('volume', 'revert', 'shop/data'), [1, 'copy', 'project'])
    deepEqual(await pointers('undo', '3'), [1, 'rollback', 'project'])
    deepEqual(await pointers('undo', 'web'), [1])
  })
})
