// The page of first steps, typed as it stands on a laptop that is no peer: a server by ssh, a DNS record, an
// application on HTTPS. Needs root.
import { firstSteps } from '../../support/docs/first-steps.ts'
import { laptopAndServer } from '../../support/docs/laptop-and-server.ts'

describe('e2e / first steps', function () {
  this.timeout(300_000)
  firstSteps(laptopAndServer())
})
