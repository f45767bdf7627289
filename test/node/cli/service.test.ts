// The daemon of systemd, with a systemctl of the test's own: it is waited for while it starts.
import { equal, rejects } from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { daemonUnreachable } from '../../../node/cli/errors.ts'
import { isOnItsWay, serviceAnswers } from '../../../node/cli/service.ts'

describe('cli / service', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-service-'))
  const path = process.env['PATH']
  before(() => { process.env['PATH'] = `${folder}:${path}` })
  after(() => {
    process.env['PATH'] = path
    rmSync(folder, { recursive: true })
  })

  const isActive = (state: string, ...more: readonly string[]): void => writeFileSync(join(folder, 'systemctl'), `#!/bin/sh\nprintf '%s\\n' ActiveState=${state} ${more.join(' ')}\n`, { mode: 0o755 })

  it('is waited for while it starts, and not where it does not run', async () => {
    let asked = 0
    const third = (): Promise<boolean> => Promise.resolve(++asked === 3)
    isActive('inactive')
    equal(await serviceAnswers('/s', third), false)
    equal(asked, 0)
    isActive('activating')
    equal(await serviceAnswers('/s', third), true)
    // Right after the machine's start.
    asked = 0
    isActive('inactive', 'Job=31')
    equal(await serviceAnswers('/s', third), true)
    isActive('active')
    await rejects(serviceAnswers('/s', () => Promise.resolve(false), 0), daemonUnreachable.is)
  })

  it('is on its way from the moment on in which systemd is to start it', async () => {
    const seen: boolean[] = []
    for (const [state, job] of [['inactive', ''], ['inactive', 'Job=31'], ['activating', ''], ['active', ''], ['failed', '']] as const) {
      isActive(state, job)
      seen.push(await isOnItsWay())
    }
    equal(String(seen), 'false,true,true,true,false')
  })

  it('is not waited for any longer once systemd has given it up', async () => {
    isActive('activating')
    const givenUp = (): Promise<boolean> => {
      isActive('failed')
      return Promise.resolve(false)
    }
    await rejects(serviceAnswers('/s', givenUp), /has stopped/)
  })
})
