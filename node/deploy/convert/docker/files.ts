// Chooses the owner of a service's private files, and names the files whose permissions differ from Docker's. Docker
// shows the owner and mode that a file has on the machine. Here they must not depend on who checked it out. Pure.
import { isPrivateMode } from '../../../objects/docker/annotations.ts'
import type { Origin, ProjectFile, Service } from '../../compose/types.ts'
import { isConfidential, isPrivateKey } from '../contents.ts'
import type { Converting } from '../converting.ts'
import { userNumbers } from '../security.ts'
import type { Mounting } from '../storage/types.ts'

/** A file as the container gets it. */
interface MountedFile {
  readonly file: ProjectFile
  readonly origin: Origin
}

function filesOf(mountings: readonly Mounting[]): readonly MountedFile[] {
  return mountings.flatMap(({ backing, origin }) =>
    backing.kind === 'files' ? backing.files.map((file) => ({ file, origin })) : [],
  )
}

/** The user ID with which the container starts; undefined for a name that only its image can look up. */
function containerUser(service: Service, { options }: Converting): number | undefined {
  const imageUser = options.imageConfigs?.get(service.name)?.user
  const [user = ''] = (service.user ?? imageUser ?? '').split(':')
  return user === '' ? 0 : userNumbers({ ...service, user })?.runAsUser
}

/** Who is meant to read the file. Many images start as root, and then switch to the user to whom a key was given. */
function readerOf({ local }: ProjectFile, service: Service, converting: Converting): number {
  const user = containerUser(service, converting)
  if (user === undefined) return local?.owner ?? 0
  if (user !== 0 || local === undefined) return user
  return local.owner === converting.project.owner ? 0 : local.owner
}

/** The owner of the files that not every user may read, unless it is root. */
export function privateFilesOwnerOf(
  service: Service,
  mountings: readonly Mounting[],
  converting: Converting,
): { readonly user: number; readonly origin: Origin } | undefined {
  const wanted = filesOf(mountings)
    .filter(({ file }) => isPrivateMode(file.mode))
    .map(({ file, origin }) => ({ file, origin, user: readerOf(file, service, converting) }))
  const owner = wanted.find(({ user }) => user !== 0)
  for (const { file, origin, user } of wanted) {
    if (user === 0 || user === owner?.user) continue
    const reason = 'all private files of a service have one owner'
    converting.findings.warn(origin, `${file.path} belongs to user ${owner?.user} instead of ${user}: ${reason}`)
  }
  return owner
}

/** How the permissions of a mounted file differ from Docker's, most important first; undefined if they do not. */
export function permissionNote({ backing }: Mounting): string | undefined {
  if (backing.kind === 'large') return 'files belong to root, and every user may read them'
  if (backing.kind !== 'files') return undefined
  const opened = backing.files.filter(({ mode, local }) => isPrivateMode(local?.mode ?? mode) && !isPrivateMode(mode))
  const example = opened.find(isConfidential) ?? opened[0]
  if (example !== undefined)
    return `every user may read ${example.path}; if a program refuses that, mount it as a secret with \`mode: 0400\``
  const foreign = backing.files.filter(({ local }) => local !== undefined && local.owner !== 0)
  const key = foreign.find((file) => isPrivateMode(file.mode) && isPrivateKey(file))
  if (key !== undefined)
    return `only one user may read ${key.path}; if the program switches to another, mount it as a secret`
  return foreign.length > 0 ? 'files belong to root, not to their local owner' : undefined
}
