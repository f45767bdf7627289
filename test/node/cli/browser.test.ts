// Which program opens the browser on each system.
import { deepEqual, equal } from 'node:assert/strict'
import { browserCommand } from '../../../node/cli/browser.ts'

describe('cli / browser', () => {
  it("is the user's choice, else the system's, and none on a server", () => {
    deepEqual(browserCommand({ BROWSER: 'firefox' }, 'darwin'), ['firefox'])
    deepEqual(browserCommand({}, 'darwin'), ['open'])
    equal(browserCommand({ WSL_DISTRO_NAME: 'Ubuntu', DISPLAY: ':0' }, 'linux')[0], 'rundll32.exe')
    deepEqual(browserCommand({}, 'linux'), [])
  })
})
