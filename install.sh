#!/bin/sh
# Downloads a release of Shoal, verifies its checksum, and installs the command. It needs no root and starts no service.
# Run it again to upgrade the command; `shoal uninstall` removes it.
#
#   SHOAL_DOWNLOAD_URL   the address or the local directory that has the files of the release
#   SHOAL_PREFIX         where to install: ~/.local, or /usr/local for root
#
# The braces make the shell read the whole script first, so a truncated download runs nothing.
{
set -eu

# `npm run release` fills this in.
default_url=''

say() { printf 'shoal: %s\n' "$*" >&2; }
fail() { say "$@"; exit 1; }
has() { command -v "$1" > /dev/null 2>&1; }

find_platform() {
  case $(uname -s) in
    Linux) system=linux ;;
    Darwin) system=darwin ;;
    *) fail "there is no release for $(uname -s). Use Linux, macOS or WSL." ;;
  esac
  case $(uname -m) in
    x86_64 | amd64) platform=$system-amd64 ;;
    aarch64 | arm64) platform=$system-arm64 ;;
    *) fail "there is no release for $(uname -m), only for amd64 and arm64." ;;
  esac
}

# The checksums come from the same place as the archive, so the way there must be safe.
check_url() {
  case $url in
    '') fail "set SHOAL_DOWNLOAD_URL to the address or directory of a release." ;;
    https://*) ;;
    *://*)
      printf '%s\n' "$url" | grep -Eq '^http://(127\.0\.0\.1|localhost)(:[0-9]+)?(/|$)' ||
        fail "SHOAL_DOWNLOAD_URL must be an https:// address or a directory." ;;
  esac
}

download() {
  case $url in
    *://*)
      # wget cannot be kept from following a redirect to plain HTTP.
      has curl || fail "curl is missing. Install it and try again."
      curl -fsSL --proto-redir =https --connect-timeout 30 --speed-limit 1 --speed-time 60 -o "$work/$1" "$url/$1" ;;
    *) cp -- "$url/$1" "$work/$1" ;;
  esac || fail "could not download $url/$1. Nothing was installed."
}

sha256() {
  if has sha256sum; then sha256sum; else shasum -a 256; fi | cut -d ' ' -f 1
}

# Sets $archive and $checksum.
choose_archive() {
  download SHA256SUMS
  tr -d '\r' < "$work/SHA256SUMS" | grep -E "^[0-9a-f]{64}  shoal-[0-9A-Za-z.+-]+-$platform\\.tar\\.gz\$" > "$work/line" ||
    fail "$url/SHA256SUMS lists no archive for $platform."
  [ "$(grep -c . "$work/line")" = 1 ] || fail "$url/SHA256SUMS lists several archives for $platform."
  read -r checksum archive < "$work/line"
}

unpack_archive() {
  say "downloading $archive"
  download "$archive"
  [ "$(sha256 < "$work/$archive")" = "$checksum" ] || fail "$archive has a wrong checksum. Nothing was installed."
  tar -xzof "$work/$archive" -C "$work" || fail "could not unpack $archive. Nothing was installed."
  "$work/shoal/shoal" --version > /dev/null || fail "$archive does not run on this system. Nothing was installed."
  rm -rf "$copy"
  mv "$work/shoal" "$copy"
}

# One rename switches to the new version. The previous one stays, since a command or a local cluster may run from it.
switch_command() {
  previous=$(readlink "$link" || true)
  [ "$previous" != "$copy/shoal" ] || return 0
  ln -sf "$copy/shoal" "$link.new"
  mv -f "$link.new" "$link"
  for other in "$copies"/release-* "$copies"/download-*; do
    [ "$other" = "$copy" ] || [ "$other/shoal" = "$previous" ] || rm -rf "$other"
  done
}

main() {
  [ $# = 0 ] || fail "install.sh takes no arguments. Its settings are SHOAL_DOWNLOAD_URL and SHOAL_PREFIX."
  url=${SHOAL_DOWNLOAD_URL:-$default_url}
  url=${url%/}
  check_url
  find_platform
  has sha256sum || has shasum || fail "sha256sum or shasum is needed to verify the download."

  if [ "$(id -u)" = 0 ]; then prefix=${SHOAL_PREFIX:-/usr/local}; else prefix=${SHOAL_PREFIX:-$HOME/.local}; fi
  case $prefix in /*) ;; *) fail "SHOAL_PREFIX must be an absolute path." ;; esac
  copies=${prefix%/}/lib/shoal
  link=${prefix%/}/bin/shoal
  [ -L "$link" ] || [ ! -e "$link" ] || fail "$link exists. Remove it, or set SHOAL_PREFIX."
  # `shoal uninstall` deletes a directory that has this file, so it must have nothing of the user's.
  mark=$copies/installed-command
  [ -f "$mark" ] || [ -z "$(ls -A "$copies" 2> /dev/null)" ] || fail "$copies exists. Remove it, or set SHOAL_PREFIX."
  umask 022
  mkdir -p "$copies" "$prefix/bin" || fail "cannot write to $prefix. Set SHOAL_PREFIX."
  printf '%s\n' "$link" > "$mark"

  work=$(mktemp -d "$copies/download-XXXXXX")
  trap 'rm -rf "$work"' EXIT
  trap 'exit 1' HUP INT TERM
  choose_archive
  copy=$copies/release-$(printf %.12s "$checksum")
  "$copy/shoal" --version > /dev/null 2>&1 || unpack_archive
  switch_command

  say "installed $("$link" --version) as $link"
  [ "$(command -v shoal || true)" = "$link" ] || say "add it to your PATH: export PATH=\"$prefix/bin:\$PATH\""
  say "next: 'shoal add root@SERVER' creates a cluster, and 'shoal upgrade' upgrades one"
}

main "$@" < /dev/null
}
