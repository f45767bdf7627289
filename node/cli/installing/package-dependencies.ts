// Which Debian packages a bundle needs, from what `apt-cache depends --recurse` prints.

/**
 * For each package the ones that it names: dependencies with all their alternatives, and the providers of virtual
 * packages.
 */
function dependenciesIn(listed: string): ReadonlyMap<string, readonly string[]> {
  const records = listed.trim().split(/\n(?=\S)/)
  return new Map(
    records.map((record) => {
      const [name = '', ...lines] = record.split('\n')
      return [name, lines.map((line) => line.trim().split(' ').at(-1) ?? '')]
    }),
  )
}

/** apt writes the name of a virtual package in angle brackets. */
const isVirtual = (name: string): boolean => name.startsWith('<')

/**
 * The wanted packages and all that they need, but for those that every system has and what only these need. A system
 * may meet such a dependency in another way, and a package that it does not need may not fit its versions: perl wants
 * exactly its own perl-base.
 */
export function neededPackages(
  wanted: readonly string[],
  listed: string,
  onEverySystem: ReadonlySet<string>,
): readonly string[] {
  const dependencies = dependenciesIn(listed)
  const needed = new Set(wanted)
  for (const name of needed) {
    const lacking = dependencies.get(name)?.filter((other) => !onEverySystem.has(other)) ?? []
    for (const other of lacking) needed.add(other)
  }
  return [...needed].filter((name) => !isVirtual(name))
}
