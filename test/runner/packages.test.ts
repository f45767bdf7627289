// Which packages a job needs, and which of them the machine lacks.
import { deepEqual } from 'node:assert/strict'
import { missingPackages } from './machine.ts'
import { packagesOf } from './packages.ts'
import { jobsOf } from './parts.ts'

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

  it('asks dpkg which are missing', () => {
    deepEqual(missingPackages(['dpkg', 'shoal-not-a-package', 'libc6', 'shoal-not-a-package']), ['shoal-not-a-package'])
  })
})
