// Mounts part of a volume. A container may have put symbolic links into the volume, also while we look, so that a path
// checked by name can lead elsewhere when it is used (CVE-2017-1002101, CVE-2021-25741). Here each step is taken first, which pins the
// folder or file that it led to, and then the kernel says where that really lies; what is mounted is what was pinned. All of it
// is done by a shell, with a deadline: the server of the volume may be gone.
import { runCommand } from '../../platform/processes.ts'
import { containerConfigFailed, folderInUse } from '../errors.ts'
import { pathTimeoutMs } from '../limits.ts'
import { unmountAll } from './mount-table.ts'

/** Arguments: the volume, where to mount, and the parts of the path. A working folder and an open file stay what they are, whoever renames things. */
const script = `
inside() {
  case $(readlink "/proc/self/$1") in "$root" | "$root"/*) ;; *) echo "it leads out of the volume" >&2; exit 1 ;; esac
}
cd -P -- "$1" || exit
target=$2 root=$(readlink /proc/self/cwd) mode=$(stat -c %a .)
[ "$root" != / ] || root=
shift 2
while [ $# -gt 0 ]; do
  if [ $# = 1 ] && [ -e "./$1" ] && [ ! -d "./$1" ]; then
    if [ -p "./$1" ]; then exec 3<> "./$1"; else exec 3< "./$1"; fi
    inside fd/3
    mkdir -p -- "\${target%/*}" && : >> "$target" && exec mount --no-canonicalize --bind /proc/self/fd/3 "$target"
    exit
  fi
  if [ -e "./$1" ]; then cd -P "./$1" || exit; inside cwd
  else mkdir -m 700 "./$1" && cd -P "./$1" || exit; inside cwd; chmod "$mode" . || exit
  fi
  shift
done
mkdir -p -- "$target" && exec mount --no-canonicalize --bind /proc/self/cwd "$target"
`

/** A container's mount of which this is a part. */
interface MountOfContainer {
  readonly mount: string
  readonly container: string
}

/** Bind-mounts `root`/`path` on `target` and answers `target`. Missing folders are made, for those who may use the volume. Throws containerConfigFailed. */
export async function mountSubPath(root: string, path: string, target: string, { mount, container }: MountOfContainer, timeoutMs = pathTimeoutMs): Promise<string> {
  const refuse = (reason: string, cause?: unknown): Error =>
    containerConfigFailed.make({ reason: `failed to prepare subPath for volumeMount "${mount}" of container "${container}": ${reason}` }, cause)
  const parts = path.split('/').filter((each) => each !== '' && each !== '.')
  if (parts.includes('..') || path.startsWith('/')) throw refuse(`"${path}" points outside the volume`)
  // A leftover of an earlier attempt may still be mounted there.
  await unmountAll(target).catch((error: unknown) => { throw folderInUse.is(error) ? refuse(error.message, error) : error })
  const { status, stderr } = await runCommand('sh', ['-c', script, 'sh', root, target, ...parts], { timeoutMs })
  if (status !== 0) throw refuse(`cannot mount "${path}": ${stderr.trim() || `no response within ${timeoutMs / 1000} s`}`)
  return target
}
