// Finds the running containers that can write to a path of the computer that runs the command. On Linux the kernel's
// mount tables tell that to any user and for any runtime. Docker Desktop runs them in a virtual machine, and is asked.
import { readdir, readFile, realpath } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { expecting } from '../../platform/failures.ts'
import { unescaped } from '../../platform/files/mount-points.ts'
import { runCommand } from '../../platform/processes.ts'
import { isWithin } from '../compose/disk.ts'

const dockerTimeoutMs = 20_000
/** As `docker ps` shows it. */
const shortIdLength = 12

/** A line of /proc/PID/mountinfo (proc(5)). */
interface KernelMount {
  readonly device: string
  /** The folder of the file system that is mounted. */
  readonly root: string
  readonly target: string
  readonly isWritable: boolean
}

/** Empty if the process has ended, or is hidden. */
const readOfProcess = (pid: string, file: string): Promise<string> =>
  readFile(`/proc/${pid}/${file}`, 'utf8').catch(expecting(['ENOENT', 'ESRCH', 'EINVAL', 'EACCES', 'EPERM'], ''))

async function mountsOf(pid: string): Promise<readonly KernelMount[]> {
  const lines = (await readOfProcess(pid, 'mountinfo')).split('\n').filter((line) => line !== '')
  return lines.map((line) => {
    const [, , device = '', root = '', target = '', options = ''] = line.split(' ')
    return { device, root: unescaped(root), target: unescaped(target), isWritable: options.startsWith('rw') }
  })
}

/** Every runtime names a container's control group after its ID. */
const containerOf = async (pid: string): Promise<string | undefined> =>
  (await readOfProcess(pid, 'cgroup')).match(/[0-9a-f]{64}/g)?.at(-1)

/**
 * Whether a mount of `mounted` reaches the data at `path`. A mount of more than the project's folder is that of a file
 * manager or a backup tool, and does not count.
 */
const reaches = (mounted: string, path: string, project: string): boolean =>
  isWithin(mounted, path) || (isWithin(path, mounted) && isWithin(mounted, project))

async function writersByKernel(path: string, project: string): Promise<readonly string[]> {
  const around = (await mountsOf('self')).filter(({ target }) => isWithin(path, target))
  const home = around.toSorted((a, b) => a.target.length - b.target.length).at(-1)
  if (home === undefined) return []
  const writes = ({ device, root, isWritable }: KernelMount): boolean =>
    isWritable &&
    device === home.device &&
    isWithin(root, home.root) &&
    reaches(join(home.target, relative(home.root, root)), path, project)
  const own = await containerOf('self')
  const writers = new Map<string, string>()
  for (const pid of (await readdir('/proc')).filter((name) => /^\d+$/.test(name))) {
    const id = await containerOf(pid)
    if (id === undefined || id === own || writers.has(id) || !(await mountsOf(pid)).some(writes)) continue
    writers.set(id, `${id.slice(0, shortIdLength)} (${(await readOfProcess(pid, 'comm')).trim()})`)
  }
  return [...writers.values()]
}

/** None if Docker is not installed or does not run. */
export async function writersByDocker(
  path: string,
  project: string,
  env: Readonly<Record<string, string | undefined>>,
): Promise<readonly string[]> {
  const ask = async (...args: readonly string[]): Promise<readonly string[]> => {
    const { stdout } = await runCommand('docker', args, { env, timeoutMs: dockerTimeoutMs })
    return stdout.split('\n').filter((line) => line !== '')
  }
  const ids = await ask('ps', '--quiet')
  if (ids.length === 0) return []
  const format = '{{.Name}}{{range .Mounts}}{{if .RW}}\t{{.Source}}{{end}}{{end}}'
  return (await ask('inspect', '--format', format, ...ids)).flatMap((line) => {
    const [name = '', ...sources] = line.split('\t')
    // Docker Desktop for Mac shows some paths as its virtual machine has them.
    const paths = sources.filter((source) => source !== '').map((source) => source.replace(/^\/host_mnt\//, '/'))
    return paths.some((source) => reaches(source, path, project)) ? [name.replace(/^\//, '')] : []
  })
}

/** The containers, as messages name them. `project` is the project's folder. */
export async function localWriters(
  path: string,
  project: string,
  env: Readonly<Record<string, string | undefined>>,
): Promise<readonly string[]> {
  const hasDockerDesktop = process.platform !== 'linux' || env['WSL_DISTRO_NAME'] !== undefined
  const known = hasDockerDesktop ? await writersByDocker(path, project, env) : []
  if (known.length > 0 || process.platform !== 'linux') return known
  const real = (place: string): Promise<string> => realpath(place).catch(expecting(['ENOENT', 'EACCES'], place))
  return writersByKernel(await real(path), await real(project))
}
