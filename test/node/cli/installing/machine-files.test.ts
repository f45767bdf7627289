// What every installed machine has, whoever installed it.
import { deepEqual, match } from 'node:assert/strict'
import { cpSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fillProgram, runtimeConfig, units } from '../../../../node/cli/installing/machine-files.ts'
import { smallProject, textOf } from '../../../support/cli/small-project.ts'

describe('cli / installing / machine files', () => {
  it('the program comes with the image that every Pod needs, and each unit has its file', async () => {
    const small = smallProject()
    try {
      cpSync(small.packages, join(small.project, 'bundle/packages'), { recursive: true })
      const folder = join(small.folder, 'program')
      await fillProgram(small.project, small.node, folder)
      deepEqual(readdirSync(join(folder, 'images')), ['00-pause.tar', '00-pause.tar.recipe'])
      for (const unit of units) match(textOf(folder, 'docs', unit), /\/opt\/shoal|\/etc\/shoal/)
    } finally {
      rmSync(small.folder, { recursive: true })
    }
  })

  it('the container runtime shares no folder with that of the system', () => {
    match(runtimeConfig('/plugins'), /bin_dir = "\/plugins"/)
    deepEqual(
      [...runtimeConfig('/plugins').matchAll(/^ *(?:root|state|address) = "([^"]*)"$/gm)]
        .map(([, path]) => path)
        .filter((path) => !path?.includes('/shoal-containerd')),
      [],
    )
  })
})
