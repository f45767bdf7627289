// Variables from files in a Pod's volumes: what a file may look like, and what a container may have put in its place.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { envFileBytes } from '../../../../node/kubelet/limits.ts'
import { environment } from '../../../../node/kubelet/spec/environment.ts'
import { readEnvFiles } from '../../../../node/kubelet/volumes/env-files.ts'
import { makePod, named } from '../../../support/kubelet/pod-fixtures.ts'

describe('kubelet / volumes / env files', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-env-files-'))
  const volume = join(folder, 'volume')
  mkdirSync(volume)
  after(() => rmSync(folder, { recursive: true }))

  async function valueAt(path: string, key = 'A', optional = false): Promise<string | undefined> {
    const container = named('main', {
      env: [{ name: 'X', valueFrom: { fileKeyRef: { volumeName: 'v', path, key, optional } } }],
    })
    const file = await readEnvFiles(container, new Map([['v', volume]]))
    const sources = {
      file,
      configMap: () => undefined,
      secret: () => undefined,
      services: [],
      podAddresses: [],
      hostAddresses: [],
      allocatable: {},
    }
    return environment(makePod(), container, sources)[0]?.value
  }
  function valueIn(text: string | Buffer, key?: string, optional?: boolean): Promise<string | undefined> {
    writeFileSync(join(volume, 'env'), text)
    return valueAt('env', key, optional)
  }

  it('takes values as they stand in their quotes, however the file was saved', async () => {
    const text =
      "A='$B \\n \"ü\" # no comment' # a comment\n\n  # C='hidden'\n\tB='two\nD=\nlines'\nE= # empty\nA='later'\nF=''"
    for (const saved of [text, `${text}\n`, `\uFEFF${text.replaceAll('\n', '\r\n')}`]) {
      const values = []
      for (const key of 'ABCDEF') values.push(await valueIn(saved, key, true))
      deepEqual(values, ['$B \\n "ü" # no comment', 'two\nD=\nlines', undefined, undefined, '', ''])
    }
  })

  it('names the line and the mistake, and never the value', async () => {
    const mistakes = [
      ['A=secret', 'value must be enclosed in single quotes'],
      ['secret', "missing '='"],
      ["A ='secret'", "whitespace before '=' is not allowed"],
      ["='secret'", 'empty variable name'],
      ["A='secret", 'unclosed single quote'],
      ["A='secret'#", 'unexpected content after closing quote'],
    ]
    for (const [line, why] of mistakes)
      await rejects(valueIn(`# first\n${line}\n`), {
        message: `invalid environment variable format at line 2 of "env": ${why}`,
      })
    await rejects(valueIn(Buffer.from("\uFEFFA='x'\n", 'utf16le')), /it is not text in UTF-8/)
    await rejects(valueIn(`${' '.repeat(envFileBytes / 2)}x${' '.repeat(envFileBytes / 4)}`), /missing '='/)
  })

  it('needs file and key unless they are optional', async () => {
    await rejects(valueIn("B='b'"), { message: 'environment variable key "A" not found in file "env"' })
    await rejects(valueAt('none'), { message: 'environment variable file "none" not found in volume "v"' })
    equal(await valueAt('none', 'A', true), undefined)
  })

  it('follows links inside the volume only, and reads nothing but small plain files', async () => {
    await valueIn("A='inside'")
    writeFileSync(join(folder, 'outside'), "A='outside'")
    symlinkSync('env', join(volume, 'near'))
    symlinkSync('..', join(volume, 'up'))
    symlinkSync('loop', join(volume, 'loop'))
    execFileSync('mkfifo', [join(volume, 'pipe')])
    equal(await valueAt('near'), 'inside')
    await rejects(valueAt('up/outside', 'A', true), /it points outside the volume/)
    await rejects(valueAt('pipe'), /it is not a regular file/)
    await rejects(valueAt('loop'), /ELOOP/)
    await rejects(valueIn('#'.repeat(envFileBytes + 1)), /it has more than 1048576 bytes/)
  })
})
