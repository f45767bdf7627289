// The form of a project that is run under Docker Compose and under Shoal, and the parts that such projects share.
import { execFileSync } from 'node:child_process'
import { chmodSync, chownSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { dump } from 'js-yaml'
import { writeFiles } from '../projects/folders.ts'

/** What Shoal shows instead, and how the deployment names that. */
export interface Difference {
  readonly sees: string
  /** A part of the message. */
  readonly says: string
  /** A part of the line of compose.yaml to which the message points. */
  readonly at: string
}

/** A small project. Its service `app` reports what it sees. */
export interface Case {
  /** The image is busybox unless a service names another. */
  readonly services: Readonly<Record<string, object>>
  /** The other sections of compose.yaml. */
  readonly sections?: object
  /** Another project, which is started first. */
  readonly beside?: Pick<Case, 'services' | 'sections'>
  readonly files?: Readonly<Record<string, string>>
  readonly permissions?: Readonly<Record<string, readonly [owner: number, mode: number]>>
  /** A script that runs in the project's folder before the project starts. */
  readonly prepare?: string
  /** For `shoal deploy`. */
  readonly flags?: readonly string[]
  /** A service that is stopped once the project is up. */
  readonly stops?: string
  /** A script for the machine. Its output comes before the report. */
  readonly onHost?: string
  /** What Docker shows. Shoal must show the same, unless the case has a `difference`. */
  readonly sees: string
  readonly difference?: Difference
}

/** By the name of the project. */
export type Cases = Readonly<Record<string, Case>>

/** The last line of a report. */
export const endMark = 'END-OF-REPORT'

/** The Dockerfile instructions of further images, each on top of busybox. */
export const images = {
  'with-user': 'USER www-data',
  'with-entrypoint': 'ENV FROM=image KEPT=image\nWORKDIR /etc\nENTRYPOINT ["env", "ENTERED=yes"]\nCMD ["extra"]',
  'with-signal': 'STOPSIGNAL SIGUSR1',
  'with-healthcheck': 'HEALTHCHECK --interval=1s --retries=300 CMD test -e /shared/ready',
}

/** `can` tells whether a command succeeds, `get` waits for a page, and `await` for a file. */
const functions = {
  can: 'can() { if "$@" >/dev/null 2>&1; then echo yes; else echo no; fi; }',
  get: 'get() { for i in $(seq 90); do timeout 5 wget -qO- "http://$1" 2>/dev/null && return; sleep 1; done; }',
  await: 'await() { until [ -s "$1" ]; do sleep 1; done; }',
}

/** The command that runs a script. */
export function shell(script: string): readonly string[] {
  const used = Object.entries(functions).flatMap(([name, text]) => (script.includes(`${name} `) ? [text] : []))
  return ['sh', '-c', [...used, script].join('\n').replaceAll('$', () => '$$')]
}

/** A service that prints the output of a script, and keeps running. */
export function reporting(script: string): { readonly command: readonly string[] } {
  return { command: shell(`exec 2>&1\n${script}\necho ${endMark}\nexec sleep 9999`) }
}

/** A script that starts a web server in the background. */
export const serve = (page: string, port = 80): string =>
  `mkdir -p /dev/shm/${page}; echo ${page} > /dev/shm/${page}/index.html; httpd -p ${port} -h /dev/shm/${page}`

/** A service that serves one word. */
export const serving = (page: string, port = 80): object => reporting(serve(page, port))

/** Writes the project into a new folder, and returns the lines of its compose.yaml. */
export function writeCase(
  folder: string,
  { services, sections, files, permissions = {}, prepare }: Omit<Case, 'sees'>,
): readonly string[] {
  const complete = Object.entries(services).map(([name, service]) => [
    name,
    { image: 'busybox', stop_grace_period: '1s', ...service },
  ])
  const text = dump({ services: Object.fromEntries(complete), ...sections }, { noRefs: true })
  mkdirSync(folder, { recursive: true })
  writeFiles(folder, { ...files, 'compose.yaml': text })
  for (const [path, [owner, mode]] of Object.entries(permissions)) {
    chownSync(join(folder, path), owner, owner)
    chmodSync(join(folder, path), mode)
  }
  if (prepare !== undefined) execFileSync('sh', ['-ec', prepare], { cwd: folder })
  return text.split('\n')
}
