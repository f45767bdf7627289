#!/bin/sh
# Takes this machine to the version in a package, or back to the one before, by that version's own `shoal install`,
# which goes back by itself if the daemon does not. It runs beside the daemon, which ends meanwhile; the next one reads
# in `result` how it went.
#   change-version.sh forward|back FOLDER HASH
set -u
aim=$1 folder=$2 hash=$3
place=/opt/shoal
before=$place.before

fetch() {
  [ "$aim" = forward ] || return 0
  echo "$hash  $folder/$hash" | sha256sum --check --quiet || return
  rm -rf "$folder/new" "$before"
  mkdir "$folder/new" && tar -xf "$folder/$hash" -C "$folder/new" || return
  # Files are replaced and never changed, so links are enough.
  cp -al "$place" "$before"
}

change() {
  fetch || return
  if [ "$aim" = forward ]; then copy=$folder/new/shoal; else copy=$before; fi
  # A package without images takes those that are here: no network is needed.
  [ -e "$copy/bundle/images" ] || [ -e "$copy/images" ] || cp -R "$place/images" "$copy/images" || return
  if [ -e /var/lib/dpkg/info/shoal.prerm ]; then set -- --deb; else set --; fi
  "$copy/shoal" install "$@"
}

change > "$folder/log" 2>&1
status=$?
rm -rf "$folder/new"
{ echo "$status"; tail -n 4 "$folder/log"; } > "$folder/result.part"
mv "$folder/result.part" "$folder/result"
