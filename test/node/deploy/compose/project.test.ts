// Reading projects: which files count, what is said about mistakes, and files as people save them. Docker Compose
// itself judges what the keys mean, in test/e2e/sites/conda-compose.test.ts.
import { deepEqual, equal, throws } from 'node:assert/strict'
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { findingText } from '../../../../node/deploy/compose/errors.ts'
import { imageProject, readProject } from '../../../../node/deploy/compose/project.ts'
import type { Project } from '../../../../node/deploy/compose/types.ts'
import { type Files, projectFolder, projectOf } from '../../../support/projects/folders.ts'
import { invalidSamples, samples } from '../../../support/projects/samples.ts'

function variablesOf({ services }: Project, name = 'web'): Readonly<Record<string, string>> {
  const environment = services.find((service) => service.name === name)?.environment ?? []
  return Object.fromEntries(environment.map((variable) => [variable.name, variable.value]))
}

const sample = (name: string): Project => projectOf(samples[name]?.files ?? '', samples[name]?.options)
const refuses = (files: Files, message: string | RegExp): void =>
  throws(() => projectOf(files), { code: 'SHOAL_INVALID_PROJECT', message })
const one = (name: string): string => `services: { ${name}: { image: a } }`

describe('deploy / compose / project', () => {
  it('takes the first of the usual names with its override file, in any case', () => {
    deepEqual(
      projectOf({
        'docker-compose.yml': one('b'),
        'compose.yml': one('a'),
        'compose.override.yaml': one('c'),
        Dockerfile: '',
      }).files,
      ['compose.yml', 'compose.override.yaml'],
    )
    deepEqual(projectOf({ 'Docker-Compose.YAML': one('a') }).files, ['Docker-Compose.YAML'])
    deepEqual(
      [sample('named').files, sample('byVariable').files],
      [
        ['deploy/base.yml', 'prod.yml'],
        ['a.yml', 'b.yml'],
      ],
    )
    throws(() => projectOf({ 'README.md': '' }), { code: 'SHOAL_NO_PROJECT' })
    throws(() => projectOf({}, { files: ['gone.yaml'] }), { message: 'gone.yaml: there is no such file' })
  })

  it('is named by the flag, the variable, the file or the folder', () => {
    deepEqual(
      ['named', 'byVariable', 'variables', 'ports'].map((name) => sample(name).name),
      ['other_name', 'by-variable', 'shop-spaced', 'shop'],
    )
    deepEqual(
      ['nginx', 'localhost:5000/acme/My_App:2', 'a/b@sha256:00'].map((image) => imageProject(image).name),
      ['nginx', 'my_app', 'b'],
    )
  })

  it('replaces variables once, and leaves dollars, quotes and line ends of values alone', () => {
    const { A, B, C, D, F, G, SINGLE, DOUBLE, LINES, RAW, SHELL_WINS, OVERRIDDEN, OWN, NOWHERE } = variablesOf(
      sample('variables'),
    )
    deepEqual([A, B, C, F], ['default default  default', 'set  set ', '1.27/1.27/', '1.27-shell shop-spaced a$b '])
    deepEqual([D, G], ['$TAG $1.27 1.271.27 5$ $1 $(date) $ x $$', 'two "quoted"\n\'lines\'\n'])
    deepEqual(
      [SINGLE, DOUBLE, LINES, RAW],
      ["$TAG \\n it's", '1.27 $TAG "q" \t\n\\ \\d', 'one\ntwo', '"$TAG" # all of it'],
    )
    deepEqual([SHELL_WINS, OVERRIDDEN, OWN, NOWHERE], ['shell', 'second', 'own', undefined])
  })

  it('merges overrides, and gives included and extended files their own folders and variables', () => {
    const project = sample('merging')
    const web = project.services.find(({ name }) => name === 'web')
    deepEqual(
      [web?.command, web?.ports.map(({ published }) => published), web?.capDrop, web?.user],
      [['three'], [8080], [], undefined],
    )
    deepEqual(
      web?.mounts.map(({ sourceName }) => sourceName),
      ['./c', './b'],
    )
    deepEqual(variablesOf(project), { CHANGED: '2', KEPT: '1', NEW: '3' })
    deepEqual(
      [variablesOf(project, 'child'), variablesOf(project, 'part')],
      [
        { BESIDE: 'base', ROOT: 'top' },
        { ONLY: 'part', WHO: 'top' },
      ],
    )
    deepEqual(web?.at('command'), { file: 'compose.override.yaml', line: 4, key: 'services.web.command' })
  })

  it('names the file, the line and the cause of a mistake', () => {
    for (const [files, message] of invalidSamples) refuses(files, message)
    refuses(
      'services:\n  web:\n    image: a\n    x-shoal: { hots: a }',
      /^compose.yaml:4: services.web.x-shoal.hots: Shoal has no such key/,
    )
    refuses('```yaml\nservices:\n```', /remove the backticks on line 1/)
    refuses('services:\n  web:\n    image:\u00A0a\n    user: a', /line 3 has a no-break space/)
    refuses('', /has no services/)
    refuses('- a', /is not a compose file/)
    refuses('include: [https://example.org/compose.yaml]', /only files on this machine are read/)
  })

  it('says once what has no effect, also if an anchor repeats it, and nothing of inactive services', () => {
    const { warnings, refusals } = projectOf(`x-all: &all
  image: a:$TAG$TAG
  ulimits: { nofile: 1 }
services:
  a: { <<: *all, userns_mode: private, oom_kill_disable: false, develop: { watch: [] } }
  b: *all
  c: { image: a, profiles: [x], logging: { driver: none }, env_file: gone }`)
    deepEqual(
      warnings.map(({ line, key }) => [line, key]),
      [
        [2, 'x-all.image'],
        [3, 'services.a.ulimits'],
      ],
    )
    deepEqual(refusals.map(findingText), [
      'compose.yaml:5: services.a.userns_mode: containers share the users of their machine, so this would isolate less than it says; remove it',
    ])
  })

  it('reads files with a mark, in UTF-16 and with other line ends as it reads clean ones', () => {
    const files = {
      'compose.yaml':
        'services:\n  web:\n    image: a\n    env_file: .env\n    environment:\n      B: |\n        ü\n        $A\n',
      '.env': 'A=1\nC="x\ny"\nD\n',
    }
    const savers = [
      (text: string) => `\uFEFF${text}`,
      (text: string) => text.replaceAll('\n', '\r\n'),
      (text: string) => text.replaceAll('\n', '\r'),
      (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
      (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16(),
    ]
    for (const save of savers) {
      deepEqual(variablesOf(projectOf({ 'compose.yaml': save(files['compose.yaml']), '.env': save(files['.env']) })), {
        A: '1',
        B: 'ü\n1\n',
        C: 'x\ny',
      })
    }
    refuses(
      { 'compose.yaml': Buffer.from(files['compose.yaml'], 'latin1') },
      'compose.yaml:7: is not text in UTF-8: save the file with that encoding',
    )
  })

  it('refuses what grows without bounds', () => {
    const aliases = Array.from({ length: 30 }, (_, index) => `x-${index + 1}: &a${index + 1} [*a${index}, *a${index}]`)
    refuses(['x-0: &a0 [a]', ...aliases].join('\n'), /more than 200000 values/)
    refuses(`x-a: &a ${'a'.repeat(100_000)}\nx-b: [${'*a,'.repeat(1000)}]`, /more than 200000 values/)
    refuses(`a: ${'['.repeat(10_000)}`, /^compose.yaml:1: is not valid YAML/)
    refuses(`a: ${'${A:-'.repeat(100)}${'}'.repeat(100)}`, /nested deeper than 64/)
    refuses({ 'compose.yaml': one('a'), '.env': `A=a\n${'A=$A$A\n'.repeat(40)}` }, /^.env:19: a value grows beyond/)
    refuses('services: { a: { image: a, ports: [1-65535] } }', /more than 1024 ports/)
    refuses(`# ${'a'.repeat(2 ** 21)}`, 'compose.yaml: is larger than 2 MiB')
  })

  it('takes from a bound folder neither git nor what a link leads to outside', () => {
    const folder = projectFolder({
      'compose.yaml': 'services: { a: { image: a, volumes: ["./site:/site"] } }',
      'site/page': '',
      'site/.git/HEAD': '',
      private: '',
    })
    symlinkSync('../private', join(folder, 'site/out'))
    symlinkSync('page', join(folder, 'site/within'))
    const bound = readProject({ folder, environment: {} }).bound.get(join(folder, 'site'))
    deepEqual(bound?.kind === 'folder' && bound.files.map(({ path }) => path), ['page', 'within'])
  })

  it('makes a project of a Dockerfile alone, with the ports, volumes and healthcheck of its last stage', () => {
    const project = projectOf(
      {
        '.env': 'UNASKED=1',
        'prod.env': 'A=$$b',
        Dockerfile: `FROM node AS tools
EXPOSE 1
FROM node AS base
ENV PORT=3000
FROM base
RUN <<END
EXPOSE 2
END
expose \${PORT} \\
  # a comment
  53/udp
VOLUME ["/data", "/tmp"]
HEALTHCHECK --interval=5s CMD curl localhost:$PORT`,
      },
      { envFiles: ['prod.env'] },
    )
    const [service] = project.services
    deepEqual([project.source, service?.name, service?.build?.context], ['dockerfile', 'shop', project.folder])
    deepEqual(service?.imagePorts, [
      { target: 3000, protocol: 'tcp' },
      { target: 53, protocol: 'udp' },
    ])
    deepEqual(
      service?.mounts.map(({ target, at }) => [target, at().line]),
      [['/data', 12]],
    )
    deepEqual(
      [service?.healthcheck?.command, service?.healthcheck?.intervalSeconds],
      [['/bin/sh', '-c', 'curl localhost:$PORT'], 5],
    )
    equal(variablesOf(project, 'shop')['A'], '$b')
    equal(variablesOf(project, 'shop')['UNASKED'], undefined)
  })
})
