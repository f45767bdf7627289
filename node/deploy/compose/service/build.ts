// Reads `build` of a service, and what its Dockerfile says about the image (Compose Specification, "Build").
import { resolve } from 'node:path'
import { readText } from '../disk.ts'
import { type ImageFacts, imageFacts, noFacts } from '../dockerfile.ts'
import type { Field } from '../field.ts'
import type { Build } from '../types.ts'
import { declared, type Reading } from './reading.ts'

const isRemote = (context: string): boolean => /^([\w-]+:\/\/|git@|service:|github\.com\/)/.test(context)

function contextOf(field: Field): string {
  const text = field.text() ?? ''
  return isRemote(text) ? text : (field.path() ?? field.place.scope.folder)
}

/** Keys for `RUN --mount=type=ssh`: those of the agent, or of a file. */
const sshOf = (field: Field): readonly string[] =>
  field.entries().map(([id, key]) => (key.text() === undefined ? id : `${id}=${key.path()}`))

function secretOf(item: Field, reading: Reading): Build['secrets'][number] {
  const source = item.get('source').requiredText()
  const secret = declared(reading, 'secrets', source, item)
  return {
    id: item.get('target').text() ?? source,
    file: secret.get('file').path(),
    variable: secret.get('environment').text(),
  }
}

/** An argument without a value takes that of the variable; without that, the Dockerfile's default holds. */
function argumentsOf(field: Field): Build['args'] {
  return Object.fromEntries(
    field.entries().flatMap(([name, entry]) => {
      const value = entry.rawText() ?? entry.place.scope.variables.get(name)
      return value === undefined ? [] : [[name, value]]
    }),
  )
}

/** How the service's image is built, if it is. */
export function readBuild(field: Field, reading: Reading): Build | undefined {
  if (!field.isSet) return undefined
  const context = contextOf(field.get('context'))
  const dockerfile = field.get('dockerfile').text() ?? 'Dockerfile'
  const additional = field.get('additional_contexts').entries()
  return {
    context,
    dockerfile: isRemote(context) ? dockerfile : resolve(context, dockerfile),
    dockerfileInline: field.get('dockerfile_inline').text(),
    target: field.get('target').text(),
    args: argumentsOf(field.get('args')),
    labels: field.get('labels').record(),
    additionalContexts: Object.fromEntries(additional.map(([name, entry]) => [name, contextOf(entry)])),
    secrets: field
      .get('secrets')
      .items()
      .map((item) => secretOf(item, reading)),
    network: field.get('network').text(),
    extraHosts: field
      .get('extra_hosts')
      .texts()
      .map((entry) => entry.replace('=', ':')),
    ssh: sshOf(field.get('ssh')),
    platforms: field.get('platforms').texts(),
    noCache: field.get('no_cache').flag() ?? false,
    pull: field.get('pull').flag() ?? false,
  }
}

/** The text of a build's Dockerfile, and what that declares. If there is none, the builder says so. */
export function readDockerfile(
  build: Build | undefined,
  { loader }: Reading,
): { readonly text: string | undefined; readonly facts: ImageFacts } {
  if (build === undefined || isRemote(build.context)) return { text: build?.dockerfileInline, facts: noFacts }
  const file = build.dockerfileInline === undefined ? loader.shown(build.dockerfile) : 'dockerfile_inline'
  const text = build.dockerfileInline ?? readText(build.dockerfile, file, 'lenient')
  return { text, facts: text === undefined ? noFacts : imageFacts(text, file, build.target, build.args) }
}
