// What can go wrong with the tunnel, and with moving a cluster onto it.
import { defineError } from '../base/errors.ts'

export const noWireGuard = defineError<{ reason: string }>({
  code: 'SHOAL_NO_WIREGUARD',
  message: ({ reason }) => `this machine cannot have a WireGuard device: ${reason}`,
  remedy:
    'As root: `apt-get install --no-install-recommends wireguard-tools wireguard-go`. A cluster on a trusted LAN can do without: `shoal init --overlay vxlan`.',
})

export const tunnelPortTaken = defineError<{ port: number }>({
  code: 'SHOAL_TUNNEL_PORT_TAKEN',
  message: ({ port }) => `another program has UDP port ${port}, which WireGuard needs`,
  remedy: 'Stop that program (`ss -ulnp` names it), or give the daemon another port by --listen.',
})

export const tunnelInUse = defineError<Record<string, never>>({
  code: 'SHOAL_TUNNEL_IN_USE',
  message: () => 'another daemon of Shoal runs on this machine and has its WireGuard device',
  remedy: 'A machine runs one daemon. Use that one (`shoal status`), or stop it first (`systemctl stop shoal`).',
})

export const moveRefused = defineError<{ why: string }>({
  code: 'SHOAL_MOVE_REFUSED',
  message: ({ why }) => `the cluster stays as it is: ${why}`,
  remedy: 'Put that right, and run the command again.',
})
