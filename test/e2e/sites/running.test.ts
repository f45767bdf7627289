// The guide "Running your application" on a Linux laptop. Needs root.
import { laptopAndServer } from '../../support/docs/laptop-and-server.ts'
import { followRunningGuide } from '../../support/docs/running-guide.ts'

describe('e2e / running your application', function () {
  this.timeout(600_000)
  this.bail(true)
  followRunningGuide(laptopAndServer(), 'export PATH=$PWD:$PATH; shoal add root@server.example.org')
})
