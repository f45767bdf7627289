// The shell commands with which a container copies a folder of its node into a volume. They use the programs that the
// node lends at /node, because BusyBox's drop extended attributes and fill holes. Pure.

/** Options of GNU tar for the attributes that a container without further privileges can set. */
export const attributeOptions = [
  '--acls',
  '--xattrs',
  '--xattrs-include=user.*',
  '--xattrs-include=security.capability',
]

/** The command that runs a lent program. */
export const ofNode = (program: string): string => `/node/ld.so --library-path /node /node/${program}`

/** The node's GNU tar, with the options that keep owners and attributes. */
export const exactTar = `${ofNode('tar')} --numeric-owner ${attributeOptions.map((option) => `'${option}'`).join(' ')}`

/** Copies /folder into /volume. The cp of uutils may lose owners and modes, and a node with 0.2.0 lends nothing. */
export const copyFolderCommand = `if ${ofNode('cp')} --version 2>/dev/null | grep -q '^cp (GNU'; then
  ${ofNode('cp')} -a /folder/. /volume/
elif ${ofNode('tar')} --version 2>/dev/null | grep -q 'GNU tar'; then
  (set -o pipefail; ${exactTar} -c -f - --format=pax --sparse -C /folder . | ${exactTar} -x -p -f - -C /volume)
else
  cp -a /folder/. /volume/
fi`
