// A machine's WireGuard key. It follows from the peer's key, so nothing more has to be kept or backed up; but it is
// another key, because `wg show` tells it to whoever may administer the network.
import { createPrivateKey, createPublicKey, hkdfSync } from 'node:crypto'
import type { PeerKey } from './peer-key.ts'

/** Both halves in base64, as `wg` reads and prints them. */
export interface TunnelKey {
  readonly privateKey: string
  readonly publicKey: string
}

const keyBytes = 32
/** The fixed head of a PKCS #8 X25519 private key (RFC 8410); the raw key follows. */
const privateHead = Buffer.from('302e020100300506032b656e04220420', 'hex')

/** The same for one peer key, always. */
export function tunnelKeyOf({ key }: PeerKey): TunnelKey {
  const seed = key.raw.subarray(0, keyBytes)
  const secret = Buffer.from(hkdfSync('sha256', seed, '', 'shoal wireguard 1', keyBytes))
  const pair = createPrivateKey({ key: Buffer.concat([privateHead, secret]), format: 'der', type: 'pkcs8' })
  const publicKey = createPublicKey(pair).export({ format: 'der', type: 'spki' }).subarray(-keyBytes)
  return { privateKey: secret.toString('base64'), publicKey: publicKey.toString('base64') }
}

/**
 * Whether this is a public key in the one form that `wg` prints: no other text may become an argument of it, or pass
 * for another key.
 */
export const isTunnelKey = (text: unknown): text is string =>
  typeof text === 'string' && /^[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]=$/.test(text)
