// Options count also if an editor has saved their file in a way that systemd does not read.
import { equal } from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { withOptionsFile } from '../../../node/config/options-file.ts'

describe('config / options file', () => {
  let file: string
  beforeEach(() => {
    file = join(mkdtempSync(join(tmpdir(), 'shoal-options-')), 'shoal')
  })
  afterEach(() => rmSync(join(file, '..'), { recursive: true }))

  const service = { SYSTEMD_EXEC_PID: String(process.pid) }

  it('is read if it has a byte order mark, and only by the service', () => {
    for (const encoding of ['utf8', 'utf16le'] as const) {
      writeFileSync(file, '\uFEFFSHOAL_NAME="alpha"\r\n#SHOAL_ZONE=home\r\n', encoding)
      equal(withOptionsFile(service, file)['SHOAL_NAME'], 'alpha')
      equal(withOptionsFile(service, file)['SHOAL_ZONE'], undefined)
      equal(withOptionsFile({}, file)['SHOAL_NAME'], undefined)
    }
  })

  it('is left to systemd otherwise', () => {
    equal(withOptionsFile(service, file), service)
    writeFileSync(file, 'SHOAL_NAME=alpha\n')
    equal(withOptionsFile(service, file), service)
  })
})
