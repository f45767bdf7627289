// Which packages a job needs, and which of them the machine lacks.
import { deepEqual, ok } from 'node:assert/strict'
import { sources } from '../tidy/sources.ts'
import { missingPackages } from './machine.ts'
import { packagesOf } from './packages.ts'
import { allJobs, jobsOf } from './parts.ts'

describe('runner / packages', () => {
  it('a job needs those of every job, of its folder and of its name', () => {
    const candidates = ['curl', 'buildah', 'openssh-server', 'chromium']
    const neededBy = (name: string) =>
      jobsOf(name)
        ?.flatMap(packagesOf)
        .filter((one) => candidates.includes(one))
    deepEqual(neededBy('e2e-start'), ['curl', 'buildah', 'openssh-server'])
    deepEqual(neededBy('e2e-web'), ['curl'])
  })

  it('a job that opens a browser declares it, and does not rely on an earlier job', () => {
    const files = sources(['test/e2e']).filter(({ imports }) => imports.includes('test/support/browser/page.ts'))
    const jobs = allJobs.filter(({ command }) => files.some(({ path }) => command.includes(path)))
    ok(jobs.length > 0)
    const undeclared = jobs.filter((job) => !packagesOf(job).includes('chromium')).map(({ name }) => name)
    deepEqual(undeclared, [])
  })

  it('asks dpkg which are missing', () => {
    deepEqual(missingPackages(['dpkg', 'shoal-not-a-package', 'libc6', 'shoal-not-a-package']), ['shoal-not-a-package'])
  })
})
