// What can go wrong when the network is set up. All of these end in a log line, and at the start in a Node that is not Ready.
import { defineError } from '../base/errors.ts'

export const commandFailed = defineError<{ command: string; reason: string }>({
  code: 'SHOAL_NETWORK_COMMAND_FAILED',
  message: ({ command, reason }) => `${command} failed: ${reason}`,
  remedy: 'The daemon needs root (or a user namespace of its own) and the packages nftables and iproute2.',
})

export const noRoute = defineError<{ address: string }>({
  code: 'SHOAL_NO_INTERFACE',
  message: ({ address }) => `no network interface of this machine has the address ${address}`,
  remedy: 'Start the daemon with --address set to an address that this machine has.',
})

export const edgeFailed = defineError<{ reason: string }>({
  code: 'SHOAL_EDGE_FAILED',
  message: ({ reason }) => `the process that serves Ingress and DNS failed: ${reason}`,
  remedy: 'The daemon starts it again. If this repeats, check the free memory, and read the cause in the daemon\'s log.',
})

export const probeFailed = defineError<{ reason: string }>({
  code: 'SHOAL_NETWORK_PROBE_FAILED',
  message: ({ reason }) => `the probe could not run: ${reason}`,
  remedy: 'This does not mean that the Pod network is broken. Run `shoal doctor` again.',
})
