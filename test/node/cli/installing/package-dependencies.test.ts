// What a bundle takes of the packages that apt lists.
import { deepEqual } from 'node:assert/strict'
import { neededPackages } from '../../../../node/cli/installing/package-dependencies.ts'

const listed = `rsync
  PreDepends: init-system-helpers
  Depends: libpopt0
 |Depends: debconf
  Depends: <debconf-2.0>
    cdebconf
init-system-helpers
 |Depends: usrmerge
  Depends: usr-is-merged
libpopt0
  Depends: libc6
libc6
  Depends: libpopt0
usrmerge
  Depends: perl
perl
usr-is-merged
debconf
cdebconf
<debconf-2.0>
`

describe('cli / installing / package dependencies', () => {
  it('leaves out what only the packages of every system need', () => {
    deepEqual(neededPackages(['rsync'], listed, new Set(['init-system-helpers', 'debconf'])), [
      'rsync',
      'libpopt0',
      'cdebconf',
      'libc6',
    ])
  })
})
