// How long a connection may take to one address of a name. Node abandons an attempt when it begins the next, by default
// after 250 ms. A server that is further away is then reached only at its last address, which may have no route.
import { setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net'

/** Enough for a lost SYN to another continent. An address that is silent delays each connection by this time. */
const attemptTimeoutMs = 1_500

/** Applies to all connections of the calling thread, also those of libraries. */
export function allowDistantServers(): void {
  setDefaultAutoSelectFamilyAttemptTimeout(attemptTimeoutMs)
}
