// Finds the source files that delete, replace, authorize or fence, by what their code calls and by their folder. It
// errs towards finding too many: a file that is no guard costs one line in unmutated.txt. Pure.

/** A source file. `code` is its text with comments and strings blanked. */
export interface SourceFile {
  readonly path: string
  readonly text: string
  readonly code: string
}

const deletes = [
  /\b(rm|rmdir|unlink|truncate)(Sync)?\(/,
  /\b(remove(Folder|Unmounted|Image|Member|Self|Peer)|deleteCollection|evict(Pod)?|forgetNode)\(/,
  /resource\([^()]*(\([^()]*\))?\)\s*\.delete\(/,
  /\b(place|files)\.(remove|delete)\(/,
]
const replaces = [/\brename(Sync)?\(/, /\b(checkSuccessors|restoreBackup|restoreObjects|isToBeFilled)\(/]
const authorizes = [
  // `errors.forbidden` is about a field.
  /(?<!\.)\b(forbidden|forbiddenPath|unauthorized)\(/,
  /\b(timingSafeEqual|authorize\w*|authenticate|revoke|revocationOf|isAdministrator|refusedDeed)\(/,
  /\b(isTrusted|isUntrustedGuest|isGuest|isGuestNode|guestsIn|withoutGuests|isMember)\(/,
]
const fences = [/\b(rehearsal|rehearsalIn|isRehearsal|isRehearsing|fence\w*|withLock|isTied)\(/, /\.fence\b/]
const calls = [...deletes, ...replaces, ...authorizes, ...fences]

/** A decision calls none of these, so every file with a condition counts in the folders that decide such things. */
const folders = [
  'apiserver/access',
  'apiserver/commands',
  'apiserver/team',
  'backup/policy',
  'backup/projects',
  'backup/restoring',
  'cli/uninstalling',
  'control/history',
  'control/restoring',
  'copies/controller',
  'copies/fencing',
  'copies/replacing',
  'deploy/databases',
  'guests',
  'kubelet/unique',
  'objects/returning',
  'objects/team',
  'undo',
]
const inFolders = new RegExp(`^node/(${folders.join('|')})/`)
const byName = /(guard|retention|pruning|thinning|rights|fixed-allow|fence)[\w-]*\.ts$/

/** Whether the file may be a guard. The dashboard runs in the user's browser, and guards nothing. */
export function isGuard({ path, text, code }: SourceFile): boolean {
  if (path.startsWith('node/dashboard/')) return false
  if (calls.some((call) => call.test(code)) || text.includes("method: 'DELETE'")) return true
  return (inFolders.test(path) || byName.test(path)) && !path.endsWith('/errors.ts') && /\bif \(| === | !== /.test(code)
}

/** The paths in unmutated.txt. Throws if one is in a paragraph that does not begin with a reason. */
export function parseUnmutated(text: string): readonly string[] {
  return text.split(/\n{2,}/).flatMap((paragraph) => {
    if (!/^# \S/.test(paragraph)) throw new Error(`${paragraph.trim()} has no reason`)
    const lines = paragraph.split('\n').filter((line) => !line.startsWith('#'))
    return lines
      .map((line) => line.split(' '))
      .flatMap(([folder, ...names]) => names.map((name) => `node/${folder}/${name}.ts`))
  })
}
