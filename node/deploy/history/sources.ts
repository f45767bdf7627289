// Compares what a deployment is made from with what the last one was made from. Pure.
import type { ProjectOrigin, ProjectSettings } from '../../objects/pods/project-record.ts'

const isLocal = (remote: string): boolean => /^[^/]*:\//.test(remote)

/** The host is left out: a CI runner or an ssh alias often has another name for the same server. */
const repositoryOf = (remote: string): string => remote.replace(/^[^/]*\//, '')

/** Whether two origins are the same application: the same image, place in a repository, or folder. */
export function isSameOrigin(one: ProjectOrigin, other: ProjectOrigin): boolean {
  if ('image' in one || 'image' in other) return 'image' in one && 'image' in other && one.image === other.image
  const [first, second] = [one.repository, other.repository]
  if (first === undefined || second === undefined) return one.folder === other.folder
  const isSameRepository = first.remotes.some((remote) =>
    second.remotes.map(repositoryOf).includes(repositoryOf(remote)),
  )
  if (isSameRepository) return first.path === second.path
  // A repository may get its first remote, but a CI runner checks different ones out into one folder.
  return one.folder === other.folder && (first.remotes.every(isLocal) || second.remotes.every(isLocal))
}

/** Whether two folders outside of Git differ at most in their machine, as in two runs of a CI job. */
export function isSamePath(one: ProjectOrigin, other: ProjectOrigin): boolean {
  if ('image' in one || 'image' in other || (one.repository ?? other.repository) !== undefined) return false
  const pathOf = (folder: string): string => folder.slice(folder.indexOf(':'))
  return pathOf(one.folder) === pathOf(other.folder)
}

/** One line for each flag that differs, such as `last time: --env-file .env.staging; now: no --env-file`. */
export function settingChanges(last: ProjectSettings, now: ProjectSettings): readonly string[] {
  const flags = [
    ['-f', last.files, now.files],
    ['--env-file', last.envFiles, now.envFiles],
    ['-e', last.variables, now.variables],
  ] as const
  return flags.flatMap(([flag, ...lists]) => {
    const [before, after] = lists.map((values) => values.map((value) => `${flag} ${value}`).join(' ') || `no ${flag}`)
    return before === after ? [] : [`last time: ${before}; now: ${after}`]
  })
}
