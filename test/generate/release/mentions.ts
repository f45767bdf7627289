// Edits the hand-written files that name the newest release: its feature level, the list of releases, and the pages
// that say which API is served. It leaves the claim of conformance alone, which only a run of the tests may change.

/** A replacement in a file of the project. */
export interface Edit {
  readonly file: string
  readonly pattern: RegExp
  readonly replacement: string
}

/** A release to take in, and what the project knows so far. */
export interface Taken {
  /** `1.37` */
  readonly release: string
  /** `1.37.0` */
  readonly version: string
  /** Whether an earlier patch of it was taken in. */
  readonly isKnown: boolean
  /** The highest feature level of this checkout. */
  readonly highestLevel: number
  /** The highest feature level of the latest released version of Shoal. */
  readonly releasedLevel: number
}

/** The edits for a release. A new one gets the unreleased feature level, which is added if there is none. */
export function editsFor({ release, version, isKnown, highestLevel, releasedLevel }: Taken): readonly Edit[] {
  const releases = 'node/base/releases.ts'
  if (isKnown) {
    const pattern = new RegExp(`(?<=release: '${release}', version: 'v)[\\d.]+`)
    return [{ file: releases, pattern, replacement: version }]
  }
  const level = Math.max(highestLevel, releasedLevel + 1)
  const name = `kubernetes${release.replace('.', '')}Level`
  const declaration = `\n/** The cluster speaks Kubernetes ${release}. */\nexport const ${name} = ${level}\n`
  const entry = `  { release: '${release}', version: 'v${version}', level: ${name} },\n`
  return [
    { file: 'protocol/base/levels.ts', pattern: /$/, replacement: declaration },
    { file: 'node/peer/limits.ts', pattern: /(?<=highestLevel = )\d+/, replacement: String(level) },
    { file: releases, pattern: /,?\s*\}(?= from '.*\/levels\.ts')/, replacement: `, ${name} }` },
    { file: releases, pattern: /^(?=\] as const)/m, replacement: entry },
    { file: 'README.md', pattern: /(?<=the\sKubernetes\sAPI\s\()1\.\d+/, replacement: release },
    { file: 'docs/kubernetes.md', pattern: /(?<=serves\sthe\sKubernetes\s)1\.\d+/, replacement: release },
  ]
}

/** The new text of each edited file. Throws if a file no longer has the place that an edit looks for. */
export function edited(edits: readonly Edit[], textOf: (file: string) => string): ReadonlyMap<string, string> {
  const texts = new Map<string, string>()
  for (const { file, pattern, replacement } of edits) {
    const text = texts.get(file) ?? textOf(file)
    if (!pattern.test(text))
      throw new Error(`${file} has nothing that matches ${pattern}; adapt test/generate/release/mentions.ts.`)
    texts.set(file, text.replace(pattern, replacement))
  }
  return texts
}
