// What can go wrong between the daemon and the system that it runs on.
import { defineError } from '../base/errors.ts'

export const fileLockFailed = defineError<{ path: string; reason: string }>({
  code: 'SHOAL_FILE_LOCK_FAILED',
  message: ({ path, reason }) => `could not lock ${path}: ${reason}`,
  remedy: 'Check that the folder is writable, that its file system supports locks, and that flock (Debian package util-linux) is installed.',
})

/** The DNS server does not get its port. */
export const dnsPortUnavailable = defineError<{ port: number; reason: string }>({
  code: 'SHOAL_DNS_PORT_UNAVAILABLE',
  message: ({ port, reason }) => `the cluster's DNS cannot listen on port ${port}: ${reason}`,
  remedy: 'Run `ss -lntup` on the node, and move any other program away from that port. If there is none, check `journalctl -u shoal`.',
})
