// The files that tell systemd-networkd and NetworkManager to leave Shoal's devices alone. Both read them when they next
// start or reload. Nothing here reloads them, since that can interrupt the node's own connection. Shoal's routes and
// routing rules without a device need no file: systemd-networkd spares those of the protocol `kernel`.
// Sources: systemd.network(5), networkd.conf(5), NetworkManager.conf(5).

/** The CNI plugin names the node's end of a Pod's link `veth` and eight digits. Docker uses seven, and LXC six. */
const devices = ['shoal0', 'shoal.*', 'veth????????']

/** Texts by their paths below /etc or /usr/lib. */
export const networkManagerFiles: Readonly<Record<string, string>> = {
  // The first file by name that matches a device counts.
  'systemd/network/00-shoal.network': `# Shoal configures these devices itself.
[Match]
Name=${devices.join(' ')}

[Link]
Unmanaged=yes
`,
  // A section of its own, because `unmanaged-devices` would replace the administrator's list.
  'NetworkManager/conf.d/shoal.conf': `# Shoal configures these devices itself.
[device-shoal]
match-device=${devices.map((name) => `interface-name:${name}`).join(';')}
managed=0
`,
}
