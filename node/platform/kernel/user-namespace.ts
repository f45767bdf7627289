// How an ordinary user becomes root of a user namespace that also has the user's subordinate ids.
import { runCommand } from '../processes.ts'

/** A helper stays outside, and writes the maps once the process has its namespace. The process id stays the same. */
const mapIds = String.raw`
range() { awk -F: -v name="$(id -un)" -v id="$(id -u)" '$1 == name || $1 == id { print $2, $3 - 1; exit }' "$1"; }
outer=$(readlink /proc/$$/ns/user)
({
  while [ "$(readlink /proc/$$/ns/user)" = "$outer" ]; do sleep 0.02; done
  newuidmap $$ 0 "$(id -u)" 1 1 $(range /etc/subuid) && newgidmap $$ 0 "$(id -g)" 1 1 $(range /etc/subgid) || kill $$
} &)
exec unshare --user sh -c 'until grep -q . /proc/self/gid_map; do sleep 0.02; done; exec unshare "$@"' sh "$@"`

/** The first arguments of `unshare` for that. util-linux before 2.38, as in Ubuntu 22.04, lacks `--map-auto`. */
export async function asMappedRoot(): Promise<readonly string[]> {
  const { stdout } = await runCommand('unshare', ['--help'])
  return stdout.includes('--map-auto') ? ['--user', '--map-root-user', '--map-auto'] : ['sh', '-c', mapIds, 'sh']
}
