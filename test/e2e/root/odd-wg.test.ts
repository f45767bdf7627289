// The real WireGuard device, and a `wg` that is confined, silent or confused.
import { deepEqual } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { deviceName } from '../../../node/tunnel/types.ts'

/** Prints what became of the device, without and with standing shells. */
const ensure = `
import { askDevice, ensureDevice } from '${import.meta.resolve('../../../node/tunnel/device.ts')}'
import { keepShells } from '${import.meta.resolve('../../../node/platform/processes.ts')}'
const wanted = { privateKey: process.env.PRIVATE_KEY, publicKey: process.env.PUBLIC_KEY, port: 7447 }
const told = (error) => (error.message.includes(wanted.privateKey) ? 'leaked' : error.code)
const hasKey = ({ publicKey }) => publicKey === wanted.publicKey
const attempt = () => ensureDevice(wanted).then(() => askDevice()).then(hasKey, told)
const first = await attempt()
const endShells = keepShells()
console.log(String(first), String(await attempt()))
endShells()
`

/** `$real` is the real program. */
const programs = {
  // What Ubuntu's AppArmor profile does in an LXC container.
  confined: 'for n in 0 1 2; do [ -S /proc/$$/fd/$n ] && eval "exec $n<>/dev/null"; done; exec $real "$@"',
  silent: ':',
  truncated: '$real "$@" | head -c 70',
  denied: 'echo "Unable to access interface: Permission denied" >&2; exit 1',
}

/** A new device has a new index. */
const script = `
mount -t tmpfs none /run
export real=$(command -v wg) PRIVATE_KEY=$(wg genkey)
export PUBLIC_KEY=$(echo "$PRIVATE_KEY" | wg pubkey)
mkdir /run/odd
for program in "\${@:2}"; do
  printf '#!/bin/bash\\n%s\\n' "$program" > /run/odd/wg
  chmod +x /run/odd/wg
  echo $(PATH=/run/odd:$PATH "$0" --input-type=module -e "$1") $(ip -oneline link show ${deviceName} | cut -d: -f1)
done
`

describe('e2e / a wg whose output is empty or odd', () => {
  it('works where it is only confined, and otherwise the device is kept and the error says why', () => {
    const isolated = ['--net', '--mount', '--pid', '--fork', '--mount-proc']
    const command = ['bash', '-ec', script, process.execPath, ensure, ...Object.values(programs)]
    const lines = execFileSync('unshare', [...isolated, ...command], { encoding: 'utf8' }).split('\n')
    const index = Number(lines[0]?.split(' ')[2])
    const unreadable = `SHOAL_TUNNEL_UNREADABLE SHOAL_TUNNEL_UNREADABLE ${index}`
    deepEqual(lines, [`true true ${index}`, unreadable, unreadable, unreadable, ''])
  })
})
