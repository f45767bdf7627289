// Recognises the databases that people run most. Their files need more care than others: two servers on the same ones
// destroy them, and Docker keeps them in a volume even if the compose file names none.
import { databaseImage, isDatabaseFolder, serverArgument } from '../../../objects/volumes/writers.ts'
import { isWithin } from '../../compose/disk.ts'
import { plainMount } from '../../compose/service/storage.ts'
import type { Mount, Service } from '../../compose/types.ts'
import type { LiveMount } from '../live.ts'

export { databaseImage, isDatabaseFolder }

/** Whether a database keeps its files in this mount. */
export function holdsDatabase({ target, pod }: LiveMount): boolean {
  const { image = '', env = [] } = pod.containers[0] ?? {}
  const dataFolder = env.find(({ name }) => name === 'PGDATA')?.value
  if (isDatabaseFolder(target) || (dataFolder !== undefined && isWithin(dataFolder, target))) return true
  const isKnown = databaseImage.test(image) || /(^|\/)(redis|valkey)([:@]|$)/.test(image)
  return isKnown && /^\/(data|bitnami)(\/|$)/.test(target)
}

/** Whether the service runs the server of such an image, and not one of its clients. */
export function isDatabaseServer({ image = '', baseImage = '', entrypoint, command = [] }: Service): boolean {
  const [program = '-'] = command
  const hasItsImage = databaseImage.test(image) || databaseImage.test(baseImage)
  return hasItsImage && entrypoint === undefined && serverArgument.test(program)
}

/** The VOLUME of a Docker Official Image. That of PostgreSQL moved with release 18. */
function declaredFolder(image: string): string | undefined {
  const [repository, tag = ''] = image.replace(/^(docker\.io\/)?(library\/)?/, '').split(/[:@]/)
  if (repository === 'postgres') return Number.parseInt(tag) < 18 ? '/var/lib/postgresql/data' : '/var/lib/postgresql'
  if (repository === 'mysql' || repository === 'mariadb') return '/var/lib/mysql'
  return repository === 'mongo' ? '/data/db' : undefined
}

/**
 * Whether a mount may hold the files of a database that lie in or below `folder`. What is bound for reading there is a
 * key or a setting.
 */
const mayHold = ({ target, readOnly }: Mount, folder: string): boolean =>
  isWithin(folder, target) || (isWithin(target, folder) && !readOnly)

/** The anonymous volume that Docker would give a database whose files lie in no mount. */
export function unmountedData(service: Service): readonly Mount[] {
  const image = service.build === undefined ? service.image : service.baseImage
  const folder = isDatabaseServer(service) ? declaredFolder(image ?? '') : undefined
  if (folder === undefined) return []
  const dataFolder = service.environment.find(({ name }) => name === 'PGDATA')?.value || folder
  if (!isWithin(dataFolder, folder)) return []
  const isMounted = service.mounts.some((mount) => mount.target === folder || mayHold(mount, dataFolder))
  return isMounted ? [] : [{ ...plainMount, at: () => service.at('image'), type: 'volume', target: folder }]
}
