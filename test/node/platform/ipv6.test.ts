// The kernel's switch for IPv6, in network namespaces of their own.
import { deepEqual } from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { isIpv6On } from '../../../node/platform/ipv6.ts'
import { skipBecause } from '../../runner/skip.ts'

describe('platform / ipv6', () => {
  it('is off where somebody has switched it off', function () {
    if (!isIpv6On()) skipBecause(this, 'IPv6 is off')
    const script = `import { isIpv6On } from '${join(import.meta.dirname, '../../../node/platform/ipv6.ts')}'; console.log(isIpv6On())`
    const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
    const answers = [['all', 0], ['all', 1], ['default', 1]].map(([name, off]) => spawnSync('unshare', [...user, '--net', 'sh', '-c', `echo ${off} > /proc/sys/net/ipv6/conf/${name}/disable_ipv6 && exec "$0" --input-type=module -e "$1"`, process.execPath, script], { encoding: 'utf8' }).stdout.trim())
    deepEqual(answers, ['true', 'false', 'false'])
  })
})
