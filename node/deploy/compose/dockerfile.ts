// What a Dockerfile says about running its image: ports, volumes and the healthcheck, which Docker honours and
// Kubernetes does not look at, and where the sources lie. What a base image from a registry declares is not seen here.
// Pure.
// Source: Dockerfile reference, "Format", EXPOSE, VOLUME and HEALTHCHECK.
import { posix } from 'node:path'
import { mistake } from './errors.ts'
import { maxDockerfileWork } from './limits.ts'
import type { ExposedPort, Healthcheck, Origin } from './types.ts'
import { parseDuration, splitWords } from './values.ts'

/** What holds for the image of one stage. */
export interface ImageFacts {
  readonly exposed: readonly ExposedPort[]
  readonly volumes: readonly { readonly target: string; readonly origin: Origin }[]
  readonly healthcheck: Healthcheck | undefined
  /** Where it copies more than the lists of its dependencies. */
  readonly copiedTo: readonly string[]
  /** The image that it is built on, if it keeps that one's program. */
  readonly baseImage: string | undefined
}

interface Stage extends ImageFacts {
  readonly variables: ReadonlyMap<string, string>
  readonly workingDir: string
}

interface Instruction {
  readonly word: string
  readonly rest: string
  readonly line: number
}

/** Counts work towards `maxDockerfileWork`, and throws beyond it. */
type Charge = (work: number) => void

/** Of an image about which nothing is known. */
export const noFacts: ImageFacts = {
  exposed: [],
  volumes: [],
  healthcheck: undefined,
  copiedTo: [],
  baseImage: undefined,
}

/** What Docker takes for the times that a healthcheck leaves out. */
export const healthcheckDefaults = {
  intervalSeconds: 30,
  timeoutSeconds: 30,
  retries: 3,
  startPeriodSeconds: 0,
  startIntervalSeconds: undefined,
} as const

function instructionsOf(text: string): readonly Instruction[] {
  const instructions: Instruction[] = []
  let joined = ''
  let first = 0
  let heredocEnd: string | undefined
  for (const [index, line] of text.split(/\r\n?|\n/).entries()) {
    if (heredocEnd !== undefined) {
      if (line.trim() === heredocEnd) heredocEnd = undefined
      continue
    }
    if (/^\s*(#|$)/.test(line)) continue
    if (joined === '') first = index + 1
    const trimmed = line.trimEnd()
    joined += trimmed.replace(/\\$/, '')
    if (trimmed.endsWith('\\')) continue
    const [, word = '', rest = ''] = /^\s*(\S+)\s*(.*)$/s.exec(joined) ?? []
    instructions.push({ word: word.toUpperCase(), rest, line: first })
    heredocEnd = /(?:^|\s)<<-?["']?([A-Za-z_]\w*)/.exec(rest)?.[1]
    joined = ''
  }
  return instructions
}

/** The texts of the form `["a", "b"]`; undefined for any other, which Docker then takes as plain words. */
function jsonWords(text: string): readonly string[] | undefined {
  try {
    const parsed: unknown = JSON.parse(text)
    return Array.isArray(parsed) && parsed.every((word) => typeof word === 'string') ? parsed : undefined
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

function healthcheckOf(rest: string): Healthcheck | undefined {
  const [, flags = '', command] = /^((?:--\S+\s+)*)CMD\s+(.*)$/is.exec(rest) ?? []
  if (command === undefined) return undefined
  const flag = (name: string): string => new RegExp(`--${name}=(\\S+)`).exec(flags)?.[1] ?? ''
  return {
    command: jsonWords(command) ?? ['/bin/sh', '-c', command],
    intervalSeconds: parseDuration(flag('interval')) || healthcheckDefaults.intervalSeconds,
    timeoutSeconds: parseDuration(flag('timeout')) || healthcheckDefaults.timeoutSeconds,
    retries: Number.parseInt(flag('retries')) || healthcheckDefaults.retries,
    startPeriodSeconds: parseDuration(flag('start-period')) ?? healthcheckDefaults.startPeriodSeconds,
    startIntervalSeconds: parseDuration(flag('start-interval')),
  }
}

function exposedPort(word: string): readonly ExposedPort[] {
  const [, number, protocol] = /^(\d+)(?:\/(tcp|udp))?$/.exec(word.toLowerCase()) ?? []
  const target = Number(number)
  return target >= 1 && target <= 65_535 ? [{ target, protocol: protocol === 'udp' ? 'udp' : 'tcp' }] : []
}

/** The last alternative skips a default that is never closed, so that its text is searched only once. */
const reference = /\$(?:(\w+)|\{(\w+)(?::?-([^}]*))?\}|\{\w+:?-[^}]*)/g

/** The words of an instruction. A variable that only the base image knows stays as it is written. */
function wordsOf(rest: string, variables: ReadonlyMap<string, string>, charge: Charge): readonly string[] {
  const replace = (whole: string, plain?: string, braced?: string, otherwise?: string): string => {
    const value = variables.get(plain ?? braced ?? '') ?? otherwise ?? whole
    charge(value.length)
    return value
  }
  const words = jsonWords(rest) ?? splitWords(rest)?.words ?? []
  return words.map((word) => word.replaceAll(reference, replace).slice(0, 4096))
}

function assigned(
  word: string,
  words: readonly string[],
  args: ReadonlyMap<string, string>,
): readonly (readonly [string, string])[] {
  const [first = '', ...others] = words
  if (word === 'ENV' && !first.includes('=')) return [[first, others.join(' ')]]
  return words.flatMap((assignment) => {
    const [, name = '', written] = /^([^=]*)(?:=(.*))?$/s.exec(assignment) ?? []
    const value = (word === 'ARG' ? args.get(name) : undefined) ?? written
    return value === undefined ? [] : [[name, value] as const]
  })
}

const dependencyList =
  /(package.*\.json|\.lock\*?|-lock\.\w+|requirements.*\.txt|Gemfile.*|go\.(mod|sum)|\.toml|composer\.json|pom\.xml)$/

function destinationOf(rest: string, { variables, workingDir }: Stage, charge: Charge): readonly string[] {
  const words = wordsOf(rest.replace(/^(--\S+\s+)*/, ''), variables, charge)
  const copiesSources = words.slice(0, -1).some((source) => !dependencyList.test(source))
  return copiesSources ? [posix.resolve(workingDir, words.at(-1) ?? '')] : []
}

function afterInstruction(
  stage: Stage,
  { word, rest, line }: Instruction,
  file: string,
  args: ReadonlyMap<string, string>,
  charge: Charge,
): Stage {
  const words = (): readonly string[] => wordsOf(rest, stage.variables, charge)
  switch (word) {
    case 'ARG':
    case 'ENV':
      return { ...stage, variables: new Map([...stage.variables, ...assigned(word, words(), args)]) }
    case 'EXPOSE':
      return { ...stage, exposed: [...stage.exposed, ...words().flatMap(exposedPort)] }
    case 'VOLUME':
      return {
        ...stage,
        volumes: [...stage.volumes, ...words().map((target) => ({ target, origin: { file, line, key: word } }))],
      }
    case 'HEALTHCHECK':
      return { ...stage, healthcheck: healthcheckOf(rest) }
    case 'WORKDIR':
      return { ...stage, workingDir: posix.resolve(stage.workingDir, words()[0] ?? '') }
    case 'CMD':
    case 'ENTRYPOINT':
      return { ...stage, baseImage: undefined }
    case 'ADD':
    case 'COPY':
      return { ...stage, copiedTo: [...stage.copiedTo, ...destinationOf(rest, stage, charge)] }
    default:
      return stage
  }
}

/** How much an instruction may have to copy. */
const sizeOf = ({ variables, exposed, volumes, copiedTo, workingDir }: Stage): number =>
  variables.size + exposed.length + volumes.length + copiedTo.length + workingDir.length

/**
 * The facts of the stage `target`, else of the last one. `file` is the Dockerfile's name in messages. Throws
 * SHOAL_INVALID_PROJECT beyond `maxDockerfileWork`.
 */
export function imageFacts(
  text: string,
  file: string,
  target: string | undefined,
  args: Readonly<Record<string, string>>,
): ImageFacts {
  const given = new Map(Object.entries(args))
  const stages = new Map<string, Stage>()
  let name = ''
  let stage: Stage = { ...noFacts, variables: new Map(), workingDir: '/' }
  let workLeft = maxDockerfileWork
  for (const instruction of instructionsOf(text)) {
    const charge: Charge = (work) => {
      workLeft -= work
      if (workLeft < 0)
        throw mistake({ file, line: instruction.line }, 'is too large: use fewer instructions or shorter variables')
    }
    charge(sizeOf(stage))
    if (instruction.word === 'FROM') {
      const words = wordsOf(instruction.rest, stage.variables, charge).map((word) => word.toLowerCase())
      const [base = '', , alias = ''] = words.filter((word) => !word.startsWith('--'))
      stage = stages.get(base) ?? { ...noFacts, baseImage: base, variables: stage.variables, workingDir: '/' }
      name = alias
    } else stage = afterInstruction(stage, instruction, file, given, charge)
    stages.set(name, stage)
  }
  return stages.get(target?.toLowerCase() ?? name) ?? stage
}
