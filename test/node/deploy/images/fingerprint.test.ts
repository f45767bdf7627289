// Fingerprints of layers that GNU tar writes: times count for nothing, all else does.
import { equal, notEqual } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { layerFingerprint } from '../../../../node/deploy/images/fingerprint.ts'

interface Layer {
  readonly name?: string
  readonly content?: string
  readonly target?: string
  readonly flags?: readonly string[]
}

describe('deploy / images / fingerprint', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-fingerprint-'))
  after(() => rmSync(folder, { recursive: true }))
  const long = 'n'.repeat(150)

  function fingerprintOf({
    name = `${long}1`,
    content = `${'x'.repeat(1_100_000)}1`,
    target = 'there',
    flags = [],
  }: Layer): string | undefined {
    const root = join(folder, 'root')
    rmSync(root, { recursive: true, force: true })
    mkdirSync(root)
    writeFileSync(join(root, name), content)
    symlinkSync(target, join(root, 'link'))
    execFileSync('tar', [
      '-C',
      root,
      '--format=pax',
      '--mtime=@1000.5',
      ...flags,
      '-cf',
      join(folder, 'layer.tar'),
      name,
      'link',
    ])
    return layerFingerprint(join(folder, 'layer.tar'))
  }

  let usual: string | undefined
  before(() => {
    usual = fingerprintOf({})
  })

  it('is the same for other times', () => {
    equal(usual?.length, 64)
    equal(fingerprintOf({ flags: ['--mtime=@1700000000'] }), usual)
  })

  it('is what version 0.2.0 computed, so that an upgrade restarts nothing', () => {
    const flags = ['--format=ustar', '--owner=0', '--group=0', '--numeric-owner', '--mode=644']
    equal(
      fingerprintOf({ name: 'file', content: 'a', flags }),
      '71464bfc98ca5b0e6b8b177a070281ad54d03ea9028fdd3a5b932c1740e038b8',
    )
  })

  const changes: { readonly [what: string]: Layer } = {
    'the last byte of a file': { content: `${'x'.repeat(1_100_000)}2` },
    'the end of a long name': { name: `${long}2` },
    'the target of a link': { target: 'elsewhere' },
    'a mode': { flags: ['--mode=a+x'] },
    'an owner': { flags: ['--owner=4711'] },
    'an extended attribute': { flags: ['--pax-option=SCHILY.xattr.security.capability:=bind'] },
  }
  for (const [what, layer] of Object.entries(changes))
    it(`changes with ${what}`, () => notEqual(fingerprintOf(layer) ?? usual, usual))

  it('is none for what is no archive', () => {
    writeFileSync(join(folder, 'text'), 'x'.repeat(2_000))
    equal(layerFingerprint(join(folder, 'text')), undefined)
  })
})
