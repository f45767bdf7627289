// Recognises the Jobs of a project that change a database. An earlier version of one must not run on newer data. Pure.
import { objectsIn, stringIn } from '../access.ts'
import type { JsonObject } from '../json.ts'
import { serviceLabel } from '../pods/projects.ts'

const databaseTask = /migrat|seed|^(db|database|initdb|schema|restore|import|fixtures?|loaddata)$/
const databaseProgram = /sql|^(postg|mongo)|^(pg|pgvector|timescaledb|mariadb|redis|valkey)$/
const migrationTool = /^(alembic|flyway|liquibase|prisma|dbmate|goose|sqitch|drizzle)$/

const wordsOf = (text: string): readonly string[] => text.toLowerCase().split(/[^a-z]+/)
/** Without registry, owner and tag. */
const nameOf = (image: string): string => image.replaceAll(/^.*\/|[:@][^/]*$/g, '')

/** A Job with such an image runs a client. It gets the volume that the image declares, and leaves nothing in it. */
export const isDatabaseImage = (image: string): boolean =>
  wordsOf(nameOf(image)).some((word) => databaseProgram.test(word))

/** Judges by the words in the name of its service, in the name of its image, and in its command. */
export function changesDatabase(job: JsonObject): boolean {
  const [container = {}] = objectsIn(job, 'spec', 'template', 'spec', 'containers')
  const command = [container['command'], container['args']].flat().filter((word) => typeof word === 'string')
  const service = stringIn(job, 'metadata', 'labels', serviceLabel)
  const words = [service, nameOf(stringIn(container, 'image')), ...command].flatMap(wordsOf)
  return words.some((word) => [databaseTask, databaseProgram, migrationTool].some((pattern) => pattern.test(word)))
}
