// Where the users of the special address ranges agree, and where they differ on purpose.
import { deepEqual } from 'node:assert/strict'
import { isNoSite, triedByAuthority } from '../../../node/acme/reachability.ts'
import { isPublicIPv4 } from '../../../node/cli/adding/destination.ts'
import { alwaysDirect } from '../../../node/platform/outside/proxy-settings.ts'
import { rangeMatcher } from '../../../node/platform/outside/range-matcher.ts'

const verdicts: Record<string, (address: string) => boolean> = {
  public: isPublicIPv4,
  validated: (address) => triedByAuthority([address], 'https://acme.letsencrypt.org/').length > 0,
  noSite: isNoSite,
  direct: rangeMatcher(...alwaysDirect.filter((entry) => entry.includes('/'))),
}

const table = [
  { holds: ['public', 'validated'], addresses: ['172.32.0.0', '100.128.0.0', '192.0.2.1', '223.255.255.255'] },
  { holds: ['direct'], addresses: ['10.255.0.1', '172.31.0.1', '192.168.255.1', '100.127.0.1', '127.0.0.1'] },
  { holds: ['direct'], addresses: ['::1', 'fd12::1', '::ffff:10.0.0.1'] },
  { holds: ['noSite', 'direct'], addresses: ['169.254.0.1', 'fe80::1', 'fd00:ec2::1'] },
  { holds: ['noSite'], addresses: ['0.1.2.3', '224.0.0.1', '255.255.255.255', '::', 'ff02::1'] },
  { holds: ['validated', 'direct'], addresses: ['198.19.0.1'] },
  { holds: ['validated'], addresses: ['192.0.0.1', '2001:db8::1'] },
]

describe('base / address ranges', () => {
  for (const { holds, addresses } of table) {
    it(`${addresses.join(', ')}: ${holds.join(', ')}`, () => {
      for (const address of addresses) {
        const found = Object.entries(verdicts).flatMap(([name, test]) => (test(address) ? [name] : []))
        deepEqual(found, holds, address)
      }
    })
  }
})
