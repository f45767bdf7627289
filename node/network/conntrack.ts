// Room and time for the connections that the kernel tracks: all that go through Services are among them. Its defaults
// are made for a machine with connections of its own; where the table is full, new ones are lost without a word. What
// somebody has set higher stays.
// Source: kube-proxy(8), --conntrack-min, --conntrack-max-per-core and the timeouts, with their defaults.
import { readFileSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { expecting } from '../platform/failures.ts'
import {
  conntrackCloseWaitSeconds,
  conntrackEntriesLeast,
  conntrackEntriesPerCore,
  conntrackEstablishedSeconds,
} from './limits.ts'

/** A setting of the kernel, by its file. */
export interface Setting {
  readonly file: string
  readonly least: number
}

/** What a machine with so many cores should have at least. */
export function conntrackSettings(cores: number): readonly Setting[] {
  const entries = Math.max(conntrackEntriesLeast, cores * conntrackEntriesPerCore)
  return [
    { file: '/proc/sys/net/netfilter/nf_conntrack_max', least: entries },
    // Chains of four are what the kernel itself plans with.
    { file: '/sys/module/nf_conntrack/parameters/hashsize', least: entries / 4 },
    { file: '/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_established', least: conntrackEstablishedSeconds },
    { file: '/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_close_wait', least: conntrackCloseWaitSeconds },
  ]
}

/** Raises what is lower. A machine that shares its kernel may not set what holds for all of it: its host has to. */
export function raise(settings: readonly Setting[] = conntrackSettings(availableParallelism())): void {
  const notOurs = ['ENOENT', 'EACCES', 'EPERM', 'EROFS']
  for (const { file, least } of settings) {
    try {
      if (Number(readFileSync(file, 'utf8')) < least) writeFileSync(file, String(least))
    } catch (error) {
      expecting(notOurs, undefined)(error)
    }
  }
}
