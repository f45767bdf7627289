#!/bin/sh
# The command of the npm package. Node runs no TypeScript below node_modules, and npm drops package-lock.json and the
# file times by which the linked program is known to be current. So the package has Shoal as an archive, which the first
# command unpacks into the user's cache, together with the native packages that npm chose for this machine.
set -eu
case $0 in */*) file=$0 ;; *) file=./$0 ;; esac
while [ -L "$file" ]; do
  target=$(readlink "$file")
  case $target in /*) file=$target ;; *) file=${file%/*}/$target ;; esac
done
package=$(CDPATH='' cd -P "${file%/*}/" && pwd)
copies=${XDG_CACHE_HOME:-$HOME/.cache}/shoal/npm-$(printf %s "$package" | cksum | tr ' ' -)
read -r build < "$package/build"
copy=$copies/$build

unpack() (
  mkdir -p "$copies"
  printf '%s\n' "$package" > "$copies/npm-package"
  work=$(mktemp -d "$copies/unpack-XXXXXX")
  trap 'rm -rf "$work"' EXIT
  tar -xzof "$package/shoal.tar.gz" -C "$work"
  while read -r name; do
    # npm may put the packages of a package beside it.
    for source in "$package/node_modules/$name" "$package/../$name"; do
      [ -d "$source" ] || continue
      mkdir -p "$work/shoal/node_modules/$name"
      cp -R "$source/." "$work/shoal/node_modules/$name"
      break
    done
  done < "$package/native-packages"
  set -- "$work"/shoal/node_modules/node-*/bin/node
  [ -x "$1" ] || { echo "shoal: Node is missing. Install the package again, without --omit=optional." >&2; exit 1; }
  for other in "$copies"/release-*; do [ "$other" = "$copy" ] || rm -rf "$other"; done
  mv "$work/shoal" "$work/${copy##*/}"
  # Another command may have been faster.
  mv "$work/${copy##*/}" "$copies" 2> /dev/null || [ -d "$copy" ]
)

[ -d "$copy" ] || unpack
exec "$copy/shoal" "$@"
