// What can go wrong on the way to servers outside the cluster.
import { defineError } from '../../base/errors.ts'

/** A variable names no proxy that can be used. Its value is not repeated, since it may have a password. */
export const badProxy = defineError<{ variable: string; why: string }>({
  code: 'SHOAL_BAD_PROXY',
  message: ({ variable, why }) => `${variable} names no proxy that Shoal can use: ${why}`,
  remedy:
    'Write it as http://HOST:PORT or http://USER:PASSWORD@HOST:PORT, with signs such as # and / in the password percent-encoded.',
  exitStatus: 2,
})

/** The proxy is not there, or refuses. */
export const proxyFailed = defineError<{ proxy: string; host: string; why: string }>({
  code: 'SHOAL_PROXY_FAILED',
  message: ({ proxy, host, why }) => `the proxy ${proxy} gives no connection to ${host}: ${why}`,
  remedy: 'Check HTTPS_PROXY and HTTP_PROXY (for the daemon: in /etc/shoal/proxy.env), or add the host to NO_PROXY.',
})
