// Parts of volumes as containers name them; the messages are those of Kubernetes 1.32.
import { equal, throws } from 'node:assert/strict'
import { subPathOf } from '../../../../node/kubelet/spec/sub-paths.ts'

describe('kubelet / spec / sub paths', () => {
  const variables = new Map([
    ['POD', 'web-0'],
    ['ROOT', '/etc'],
    ['UP', '..'],
    ['EMPTY', ''],
  ])
  const of = (mount: object): string => subPathOf({ name: 'v', mountPath: '/d', ...mount }, variables)

  it('takes a path as it is written, and an expression with its variables', () => {
    equal(of({}), '')
    equal(of({ subPath: 'a/$(POD)' }), 'a/$(POD)')
    equal(of({ subPathExpr: 'a/$(POD)/$$(POD)' }), 'a/web-0/$(POD)')
  })
  it('names the variables that are missing or empty', () => {
    throws(() => of({ subPathExpr: '$(NONE)/$(POD)/$(EMPTY)' }), { message: 'missing value for EMPTY, NONE' })
  })
  it('refuses what its variables lead out of the volume', () => {
    throws(() => of({ subPathExpr: '$(ROOT)/passwd' }), {
      message: 'error SubPath `/etc/passwd` must not be an absolute path',
    })
    throws(() => of({ subPathExpr: 'a/$(UP)/b' }), {
      message: "unable to provision SubPath `a/../b`: must not contain '..'",
    })
  })
})
