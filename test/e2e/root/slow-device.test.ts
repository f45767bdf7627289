// The real WireGuard device on a machine that is so overloaded that `wg` answers late.
import { equal, match } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { commandTimeoutMs } from '../../../node/tunnel/limits.ts'
import { deviceName } from '../../../node/tunnel/types.ts'

const ensure = `
import { ensureDevice } from '${import.meta.resolve('../../../node/tunnel/device.ts')}'
import { keepShells } from '${import.meta.resolve('../../../node/platform/processes.ts')}'
const endShells = keepShells()
await ensureDevice({ privateKey: process.env.PRIVATE_KEY, publicKey: process.env.PUBLIC_KEY, port: 7447 })
endShells()
`

/** Prints the device's index twice. A new device has a new index. */
const script = `
mount -t tmpfs none /run
export PRIVATE_KEY=$(wg genkey)
export PUBLIC_KEY=$(echo "$PRIVATE_KEY" | wg pubkey)
mkdir /run/slow
cat > /run/slow/wg <<END
#!/bin/sh
[ "\\$1" != show ] || sleep ${commandTimeoutMs / 1000 + 2}
exec $(command -v wg) "\\$@"
END
chmod +x /run/slow/wg
for PATH in "$PATH" "/run/slow:$PATH"; do
  "$0" --input-type=module -e "$1"
  ip -oneline link show ${deviceName} | cut -d: -f1
done
`

describe('e2e / a WireGuard device that answers late', () => {
  it('is kept', () => {
    const isolated = ['--net', '--mount', '--pid', '--fork', '--mount-proc']
    const command = ['bash', '-ec', script, process.execPath, ensure]
    const [before = '', after] = execFileSync('unshare', [...isolated, ...command], { encoding: 'utf8' }).split('\n')
    match(before, /^\d+$/)
    equal(after, before)
  })
})
