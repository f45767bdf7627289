// The first filling of a volume survives a power cut, and an upgrade of Shoal restarts no service for that.
import { deepEqual, equal } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { chmodSync } from 'node:fs'
import { join } from 'node:path'
import type { ProjectObject } from '../../../../node/deploy/convert/types.ts'
import { converted, projectFolder } from '../../../support/projects/folders.ts'

const project = (volumes: string): string => `services: { web: { image: a, volumes: [${volumes}] } }`
const scriptOf = (volumes: string, live: readonly ProjectObject[] = []): string =>
  converted(project(volumes), { live }).pod('web').initContainers?.[0]?.command?.[2] ?? ''

describe('deploy / convert / filling', () => {
  it('syncs the files before it removes its mark, and then the removal', () => {
    const cwd = projectFolder({ 'image/file': 'new', 'volume/': '', sync: '#!/bin/sh\necho "$*:" $(ls -A volume)' })
    chmodSync(join(cwd, 'sync'), 0o755)
    const env = { PATH: `${cwd}:${process.env['PATH']}` }
    const output = execFileSync('sh', ['-c', scriptOf('/a'), 'fill', 'image', 'image', 'volume'], { cwd, env })
    equal(String(output), '-f volume: .being-filled file\nvolume: file\n')
  })

  it('leaves a service of Shoal 0.2.0 its script until it gets another volume', () => {
    const script = scriptOf('/a')
    const older = script.replace(/flush\(\).*/s, 'rm -f "$mark"\ndone')
    const text = JSON.stringify(converted(project('/a')).conversion.objects)
    const live: ProjectObject[] = JSON.parse(text, (_, value: unknown) => (value === script ? older : value))
    deepEqual([scriptOf('/a', live), scriptOf('/a, /b', live)], [older, script])
  })
})
