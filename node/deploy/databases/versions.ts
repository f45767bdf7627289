// Which version of a database can open the data that another has written. Pure.
// Sources: PostgreSQL, "Upgrading a PostgreSQL Cluster"; MySQL, "Upgrade Paths" and "Downgrading MySQL"; MariaDB,
// "Downgrading between Major Versions"; MongoDB, "setFeatureCompatibilityVersion".

/** The names of the databases, by their official images. */
export const engineNames = { postgres: 'PostgreSQL', mysql: 'MySQL', mariadb: 'MariaDB', mongo: 'MongoDB' } as const
/** The name of an official image. */
export type Engine = keyof typeof engineNames

/** A version as far as an image tells it. The tag `mysql:8` has no minor version, and `latest` has neither. */
export interface Release {
  readonly engine: Engine
  readonly major?: number | undefined
  readonly minor?: number | undefined
}

/**
 * What a server does with the data of another version, from harmless to impossible. `converts`: it opens them, and the
 * old version may never again. `unsupported`: it depends on the data.
 */
const outcomes = ['opens', 'converts', 'unsupported', 'fails'] as const

/** What becomes of a change of version, and what its owner should know. */
export interface Compatibility {
  readonly outcome: (typeof outcomes)[number]
  readonly advice: string
}

/** A release series as a number that sorts: 8.4 is 804. */
type Series = number
type Rule = (from: Series, to: Series) => Compatibility

const opens: Compatibility = { outcome: 'opens', advice: '' }
const byDump = 'Dump the data, and load the dump into a new volume.'
const failsWithoutDump: Compatibility = { outcome: 'fails', advice: byDump }
const majorOf = (series: Series): number => Math.floor(series / 100)
const seriesText = (series: Series): string => `${majorOf(series)}.${series % 100}`
const failsWithout = (step: Series): Compatibility => ({
  outcome: 'fails',
  advice: `Upgrade to ${seriesText(step)} first.`,
})

/** No upgrade of MySQL skips one of these series. */
const mysqlSteps = [506, 507, 800, 804, 907]

function mysql(from: Series, to: Series): Compatibility {
  if (to < from) return from < 800 ? { outcome: 'unsupported', advice: byDump } : failsWithoutDump
  const skipped = mysqlSteps.find((step) => from < step && step < to)
  if (skipped === undefined) return { outcome: 'converts', advice: '' }
  // Within a major version the server does not insist on the step.
  const isEnforced = majorOf(from) !== majorOf(to) && !(from === 507 && to < 804)
  return { ...failsWithout(skipped), outcome: isEnforced ? 'fails' : 'unsupported' }
}

/** The series of MariaDB whose redo log no earlier one can read. */
const mariadbLogFormats = [1002, 1005, 1008]

function mariadb(from: Series, to: Series): Compatibility {
  if (to > from) return { outcome: 'converts', advice: 'Set MARIADB_AUTO_UPGRADE=1 to upgrade its system tables too.' }
  const hasNewerLog = mariadbLogFormats.some((series) => to < series && series <= from)
  return hasNewerLog ? failsWithoutDump : { outcome: 'unsupported', advice: byDump }
}

/** The series of MongoDB that follows another, leaving out the minor releases since 5.0. */
function nextMongo(series: Series): Series {
  const early = [302, 304, 306, 400, 402, 404].find((each) => each > series)
  return early ?? (majorOf(series) + 1) * 100
}

/** Its data have a feature compatibility version, which only the owner raises. A server opens its own and the last. */
function mongo(from: Series, to: Series): Compatibility {
  const [older, newer] = [Math.min(from, to), Math.max(from, to)]
  if (newer > nextMongo(older)) return to > from ? failsWithout(nextMongo(from)) : failsWithoutDump
  const advice = `It starts only if the featureCompatibilityVersion of the data is ${seriesText(older)}.`
  return { outcome: to > from ? 'converts' : 'unsupported', advice }
}

const rules: Readonly<Record<Engine, Rule>> = { postgres: () => failsWithoutDump, mysql, mariadb, mongo }

/** MariaDB began as a fork of MySQL 5, and still opens its data. */
function betweenEngines(from: Release, to: Release): Compatibility {
  const isFromMysql8 = from.engine === 'mysql' && to.engine === 'mariadb' && (from.major ?? 0) >= 8
  const isToMysql8 = from.engine === 'mariadb' && to.engine === 'mysql' && (to.major ?? 0) >= 8
  return isFromMysql8 || isToMysql8 ? failsWithoutDump : { outcome: 'unsupported', advice: byDump }
}

/** Since release 10, the second number of PostgreSQL's version counts only bug fixes. */
const minorOf = ({ engine, major = 0, minor }: Release): number | undefined =>
  engine === 'postgres' && major >= 10 ? undefined : minor

/** The series that a release may be. */
function candidatesOf(release: Release): readonly Series[] {
  const { engine, major } = release
  if (major === undefined) return []
  const hasNoMinors = (engine === 'postgres' && major >= 10) || (engine === 'mongo' && major >= 5 && major < 8)
  const minor = hasNoMinors ? 0 : release.minor
  const minors = minor === undefined ? Array.from({ length: 12 }, (_, index) => index) : [minor]
  return minors.map((each) => major * 100 + each)
}

/** What the server `to` does with the data of `from`. Where a version is not fully known, it is the best case. */
export function compatibilityOf(from: Release, to: Release): Compatibility {
  if (from.engine !== to.engine) return betweenEngines(from, to)
  const cases = candidatesOf(from).flatMap((old) =>
    candidatesOf(to).map((next) => (old === next ? opens : rules[to.engine](old, next))),
  )
  return cases.toSorted((a, b) => outcomes.indexOf(a.outcome) - outcomes.indexOf(b.outcome))[0] ?? opens
}

/** Such as `MySQL 8.4`. */
export function releaseText(release: Release): string {
  const version = [release.major, minorOf(release)].filter((number) => number !== undefined).join('.')
  return `${engineNames[release.engine]} ${version}`.trim()
}
