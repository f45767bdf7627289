// The version of Shoal that this process runs, as package.json names it.
import { readFileSync } from 'node:fs'

const manifest: { readonly version: string } = JSON.parse(
  readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'),
)

/** Read at the start, since an upgrade replaces the file under a running daemon. */
export const ownVersion = manifest.version
