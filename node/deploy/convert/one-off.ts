// Tells a task such as a seed or a migration from a worker, where the file has no `restart`. Docker restarts neither.
// Here a task becomes a Job, so that it runs once, and a worker a Deployment, so that it survives the loss of its
// machine. Pure.
import { basename } from 'node:path'
import type { Service } from '../compose/types.ts'
import type { Converting } from './converting.ts'
import { objectName } from './names.ts'

const taskWord = /^(seed(s|er|ing)?|migrat(e|ions?|or)|initdb|fixtures?|loaddata|collectstatic|alembic|flyway)$/i
/** In a command these often name a script that goes on to start a server. */
const taskName = /^(init|setup|bootstrap)$/
const lastingWord =
  /^(and|worker|work|serve|server|runserver|start|daemon|watch|crond?|consumer?|while|infinity|tail)$/i

/** Programs that end by themselves. */
const endingPrograms = new Set(
  `: [ cat cd chgrp chmod chown cp createdb curl date echo exit export false ln ls mariadb mkdir mongoimport mongorestore mv mysql
  pg_dump pg_isready pg_restore printf psql rm sed set sqlite3 tar test touch true unzip wc wget`.split(/\s+/),
)

const hasWord = (text: string, word: RegExp): boolean => text.split(/[^a-z]+/i).some((each) => word.test(each))

/** The simple commands of `sh -c SCRIPT`, or the command itself. */
function commandsOf({ entrypoint = [], command = [] }: Service): readonly string[] {
  const words = [...entrypoint, ...command]
  const [program = '', flag = '', script = ''] = words
  if (!/^(ba|a|da)?sh$/.test(basename(program)) || !/^-\w*c$/.test(flag)) return [words.join(' ')]
  const commands = script.replaceAll(/"[^"]*"|'[^']*'/g, '""').split(/&&|[;|\n]|&\s/)
  return commands.map((each) => each.trim()).filter((each) => each !== '')
}

function ends(command: string): boolean {
  const [program = '', ...args] = command.split(/\s+/)
  if (program === 'sleep') return Number(args[0]) < 60
  if (endingPrograms.has(basename(program))) return program !== 'cat' || args.length > 0
  // In `app --seed 42` the word does not name what is done.
  const operands = [program, ...args].filter((word) => !word.startsWith('-'))
  return hasWord(operands.map((word) => basename(word)).join(' '), taskWord) && !hasWord(command, lastingWord)
}

/** Whether the command or the name of a service shows that it ends. One that is deployed as a Deployment stays one. */
export function looksLikeTask(service: Service, { options }: Converting): boolean {
  const name = objectName(service.name)
  const isDeployment = options.live?.some(({ kind, metadata }) => kind === 'Deployment' && metadata.name === name)
  if (isDeployment === true || service.tty || service.stdinOpen) return false
  const commands = commandsOf(service)
  if (commands.every(ends)) return true
  const last = commands.at(-1) ?? ''
  const isNamedSo = hasWord(name, taskWord) || hasWord(name, taskName)
  return isNamedSo && !hasWord(`${name} ${last}`, lastingWord) && !/^(exec )?(sleep|done)\b/.test(last)
}
