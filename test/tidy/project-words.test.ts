// Somebody who deploys a compose file reads of services, containers and volumes. The texts of the commands for projects
// name Pods, claims and namespaces only where the user must type those words.
import { deepEqual, ok } from 'node:assert/strict'
import { stripTypeScriptTypes } from 'node:module'
import { parse } from 'acorn'
import { full } from 'acorn-walk'
import { verbGroups, verbs } from '../../node/cli/verbs/registry.ts'
import { kubernetesWords } from '../support/cli/kubernetes-words.ts'
import { type Source, sources } from './sources.ts'

const folders = [
  'node/deploy',
  'node/cli/deploying',
  'node/cli/running',
  'node/cli/verbs/services',
  'node/backup/projects',
]

/** Each with the reason why the user needs Kubernetes' word. */
const exceptions: readonly (readonly [text: RegExp, reason: string])[] = [
  [/does not belong to this project|kubectl label namespace/, "the namespace is not a project's"],
  [/has no PersistentVolumeClaim/, 'the user makes an external volume with kubectl'],
  [/do not share namespaces/, "these are the kernel's, as in Docker"],
  [/^No Pod$/, 'a status in --json, which the table rewords'],
  [/^name configMap /, 'names of fields'],
]

/** The sentences in the strings of a file. What is filled in counts as one word. */
function textsOf({ text }: Source): readonly string[] {
  const texts: string[] = []
  full(parse(stripTypeScriptTypes(text), { ecmaVersion: 'latest', sourceType: 'module' }), (node) => {
    if (node.type === 'Literal' && typeof node.value === 'string') texts.push(node.value)
    if (node.type === 'TemplateLiteral') texts.push(node.quasis.map(({ value }) => value.cooked).join('X'))
  })
  return texts.filter((one) => one.includes(' '))
}

const isUnwanted = (text: string): boolean =>
  kubernetesWords(text).length > 0 && !exceptions.some(([exception]) => exception.test(text))

describe('tidy / words for projects', function () {
  this.timeout(30_000)

  it('in the messages of the commands for projects', () => {
    const all = sources(folders).flatMap((source) => textsOf(source).map((text) => [source.path, text] as const))
    ok(all.length > 500)
    deepEqual(
      all.filter(([, text]) => isUnwanted(text)).map((found) => found.join(': ')),
      [],
    )
  })

  it('in the help of those commands, and of the commands for data', () => {
    const listed = verbGroups.filter(({ title }) => ['Applications', 'Data'].includes(title))
    const all = [
      ...listed.flatMap((group) => group.verbs),
      ...verbs.filter(({ usage }) => /^(why|diff|undo) /.test(usage)),
    ]
    ok(all.length > 30)
    const unwanted = all.flatMap(({ usage, summary, details = '', flags }) =>
      [usage, summary, details, ...flags.map(([syntax, help]) => `${syntax} ${help}`)]
        .filter(isUnwanted)
        .map((text) => `${usage}: ${text}`),
    )
    deepEqual(unwanted, [])
  })
})
