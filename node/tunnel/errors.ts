// What can go wrong with the tunnel, and with moving a cluster onto it.
import { defineError } from '../base/errors.ts'

export const noWireGuard = defineError<{ reason: string }>({
  code: 'SHOAL_NO_WIREGUARD',
  message: ({ reason }) => `cannot create a WireGuard device: ${reason}`,
  remedy:
    'As root, run `apt-get install --no-install-recommends wireguard-tools wireguard-go`. On a trusted LAN, you can use `shoal init --overlay vxlan` instead.',
})

export const deviceUnreadable = defineError<{ reason: string }>({
  code: 'SHOAL_TUNNEL_UNREADABLE',
  message: ({ reason }) => `\`wg show\` cannot read the WireGuard device, which is left as it is: ${reason}`,
  remedy:
    'Run `wg show shoal.wg` as root. If `dmesg` shows that AppArmor denies wg access to wireguard-go, load the ' +
    "kernel's module wireguard; for a container, on its host.",
})

export const tunnelPortTaken = defineError<{ port: number }>({
  code: 'SHOAL_TUNNEL_PORT_TAKEN',
  message: ({ port }) => `another program is using UDP port ${port}, which WireGuard needs`,
  remedy: 'Stop that program (`ss -ulnp` shows it), or choose another port with --listen.',
})

export const tunnelInUse = defineError<Record<string, never>>({
  code: 'SHOAL_TUNNEL_IN_USE',
  message: () => 'another Shoal daemon on this machine is using the WireGuard device',
  remedy:
    'A machine can run only one daemon. Use the running one (`shoal status`), or stop it first (`systemctl stop shoal`).',
})

export const moveRefused = defineError<{ why: string }>({
  code: 'SHOAL_MOVE_REFUSED',
  message: ({ why }) => `the overlay was not changed: ${why}`,
  remedy: 'Fix the cause and run the command again.',
})
