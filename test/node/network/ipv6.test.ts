// Whether a machine has IPv6, and forwarding it without losing what routers tell, in a network namespace of its own.
import { equal } from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isIpv6On } from '../../../node/platform/ipv6.ts'
import { skipBecause } from '../../runner/skip.ts'
import { onOwnMachine, sources } from '../../support/network/own-machine.ts'

const source = join(import.meta.dirname, '../../../node/network/ipv6.ts')

describe('network / ipv6', () => {
  it('a machine that forwards still listens to routers where it did before, and nowhere else', function () {
    if (!isIpv6On()) skipBecause(this, 'IPv6 is off')
    const script = `import { forwardIpv6, hasIpv6 } from '${source}'; console.log(await hasIpv6()); forwardIpv6(); forwardIpv6()`
    const shell = `ip link add name lan type veth peer name wan; cd /proc/sys/net/ipv6/conf; echo 1 > lan/accept_ra; echo 0 > wan/accept_ra
"$0" --input-type=module -e "$1"; cat lan/accept_ra wan/accept_ra all/forwarding`
    const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
    const { stdout, stderr } = spawnSync('unshare', [...user, '--net', 'sh', '-c', shell, process.execPath, script], { encoding: 'utf8' })
    equal(stdout, 'true\n2\n0\n1\n', stderr)
  })

  it('listens again after a reset, but not where that was switched off, and never to Pods', function () {
    if (!isIpv6On()) skipBecause(this, 'IPv6 is off')
    const values = onOwnMachine(`
      import { forwardIpv6 } from '${source}'
      import { restoreSettings } from '${sources}/network/kernel/settings.ts'
      process.chdir('/proc/sys/net/ipv6/conf')
      sh('ip link add lan type veth peer name wan')
      forwardIpv6()
      sh('echo 1 > lan/accept_ra; echo 0 > wan/accept_ra; echo 0 > all/forwarding')
      restoreSettings()
      answer(sh('cat {lan,wan,shoal0}/accept_ra all/forwarding'))`)
    equal(values, '2\n0\n1\n1')
  })

  it('does without it where the kernel lacks a part of what the proxy needs', () => {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-ipv6-'))
    try {
      writeFileSync(join(folder, 'nft'), '#!/bin/sh\n! grep -q fib\n', { mode: 0o755 })
      const script = `import { hasIpv6 } from '${source}'; console.log(await hasIpv6())`
      const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8', env: { PATH: `${folder}:${process.env['PATH']}` } })
      equal(stdout, 'false\n', stderr)
    } finally {
      rmSync(folder, { recursive: true })
    }
  })
})
