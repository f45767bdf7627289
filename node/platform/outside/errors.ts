// What can go wrong on the way to servers outside the cluster.
import { defineError } from '../../base/errors.ts'

/** A variable names no proxy that can be used. Its value is not repeated, since it may have a password. */
export const badProxy = defineError<{ variable: string; why: string }>({
  code: 'SHOAL_BAD_PROXY',
  message: ({ variable, why }) => `${variable} is not a valid proxy address: ${why}`,
  remedy:
    'Use http://HOST:PORT or http://USER:PASSWORD@HOST:PORT. Percent-encode characters such as # and / in the password.',
  exitStatus: 2,
})

/** The proxy is not there, or refuses. */
export const proxyFailed = defineError<{ proxy: string; host: string; why: string }>({
  code: 'SHOAL_PROXY_FAILED',
  message: ({ proxy, host, why }) => `cannot connect to ${host} through the proxy ${proxy}: ${why}`,
  remedy: 'Check HTTPS_PROXY and HTTP_PROXY (for the daemon: in /etc/shoal/proxy.env), or add the host to NO_PROXY.',
})
