// The lines that `shoal why` prints: each cause, and further in what lies behind it. Commands that waited for something
// in vain print them too. What is said is decided in node/why; only the ends of logs are added here.
import type { Client } from '../../client/client.ts'
import { ifOutOfReach } from '../../client/errors.ts'
import { deployments } from '../../client/resource-types.ts'
import { causeInProject, inProjectTerms, isDeployed, kindInProject } from '../../deploy/project-words.ts'
import { sharingServiceOf } from '../../objects/docker/shared-network.ts'
import { isWell } from '../../why/answer.ts'
import type { Answer, Cause, Subject as Asked } from '../../why/answer.ts'
import { kinds } from '../../why/kinds.ts'
import { whyAll } from '../../why/namespace.ts'
import { isNamespaced, kindNamed, why } from '../../why/subjects.ts'
import { listed } from '../../why/words.ts'
import { badArgument, requestRefused } from '../errors.ts'
import { causeLines, plainLine } from '../pod-words.ts'
import { fetchItems, resourceOf } from '../../why/reading/explaining.ts'
import { explained } from './reading.ts'

/** An object, by its kind as kubectl takes it (`Deployment`, `pods`, `svc`). */
export interface Subject {
  readonly kind: string
  readonly namespace: string
  readonly name: string
}

/** So many troubles are explained at once; the others are named. */
const mostTroubles = 30

/** Whether what was read so far came from a peer without a quorum. */
export type IsStale = () => boolean

/** Takes the place of every line that says that all is well: an old copy of the state cannot know that. */
const noFaultKnown = 'No other fault was known when the quorum was lost.'

const indented = (lines: readonly string[]): readonly string[] => lines.map((line) => `  ${line}`)

/** Whether the object is a project's, so that its reader knows a compose file, and not Kubernetes. */
async function isOfDeployed(client: Client, subject: Asked): Promise<boolean> {
  if (subject.namespace === '' && subject.kind.kind !== 'Namespace') return false
  return ((await fetchItems(client, subject)) ?? []).some(isDeployed)
}

/** `home`: the namespace that goes without saying. */
function titleOf({ subject: { kind, namespace, name }, alike = [] }: Answer, home: string, isProject = false): string {
  const word = isProject ? kindInProject(kind.kind) : kind.kind
  const where = namespace === '' || namespace === home ? '' : ` in ${namespace}`
  return plainLine(`${word} ${name}${where}${alike.length === 0 ? '' : `, and ${alike.length} more like it`}`)
}

async function titledLines(client: Client, answer: Answer, home: string, isProject: boolean) {
  const title = titleOf(answer, home, isProject)
  if (answer.isTold === true) return [`${title}: see above`]
  return [`${title}:`, ...indented(await answerLines(client, answer, isProject))]
}

/** The lines of causes that are about one object. Without `isProject`, each object behind them is looked up. */
export async function linesOfCauses(
  client: Client,
  about: Pick<Asked, 'namespace' | 'name'>,
  causes: readonly Cause[],
  home = about.namespace,
  isProject?: boolean,
): Promise<readonly string[]> {
  const lines: string[] = []
  for (const cause of causes) {
    lines.push(...(await causeLines(client, about, isProject === true ? causeInProject(cause) : cause)))
    for (const next of cause.behind ?? []) {
      const isNextProject = isProject ?? (await isOfDeployed(client, next.subject))
      lines.push(...indented(await titledLines(client, next, home, isNextProject)))
    }
  }
  return lines
}

async function answerLines(client: Client, answer: Answer, isProject: boolean): Promise<readonly string[]> {
  const { subject, causes, well } = answer
  const first = isWell(answer) ? [plainLine(isProject ? inProjectTerms(well) : well)] : []
  // A project's namespace may also have objects that were made with kubectl.
  const lines = await (subject.kind.kind === 'Namespace'
    ? linesOfCauses(client, subject, causes, subject.name)
    : linesOfCauses(client, subject, causes, subject.namespace, isProject))
  return [...first, ...lines]
}

/** What a bare name means: a Pod, or else a project's service, or a project. */
export async function subjectNamed(client: Client, namespace: string, name: string): Promise<Subject> {
  const pod = { kind: 'pod', namespace, name }
  if ((await fetchItems(client, { kind: kinds.pods, namespace, name }))?.length !== 0) return pod
  const services = [kinds.deployments, kinds.daemonSets, kinds.cronJobs].map((kind) => ({ kind, namespace, name }))
  for (const subject of [...services, { kind: kinds.namespaces, namespace: '', name }])
    if (await isOfDeployed(client, subject)) return { ...subject, kind: subject.kind.kind }
  // A service in another one's network runs in that one's Pod.
  const listing = client.resource(deployments).list({ namespace })
  const all = (await listing.catch(ifOutOfReach(undefined)))?.items ?? []
  const sidecar = all.find(({ spec }) => sharingServiceOf(spec?.template ?? {}, name) !== undefined)?.metadata.name
  return sidecar === undefined ? pod : { kind: 'Deployment', namespace, name: sidecar }
}

/** The answer about an object. Rejects if it is not there. */
export async function answerAbout(client: Client, { kind: word, namespace, name }: Subject): Promise<Answer> {
  const kind = kindNamed(word)
  if (kind === undefined)
    throw badArgument.make({ argument: `${word}/${name}`, expected: 'a kind that `shoal why` explains' })
  const subject = { kind, namespace: isNamespaced(kind) ? namespace : '', name }
  const answer = await explained(client, (world) => why(subject, world))
  if (typeof answer !== 'string') return answer
  // Rejects with the server's own words for what is missing or hidden.
  await resourceOf(client, subject).get(name, subject.namespace)
  throw requestRefused.make({ message: `the ${kind.kind} ${name} was only just created; try again` })
}

/** What is wrong with the object, what to do, and how the logs of failing containers end; one line if all is well. */
export async function whyLines(client: Client, subject: Subject, isStale?: IsStale): Promise<readonly string[]> {
  const answer = await answerAbout(client, subject)
  const isProject = await isOfDeployed(client, answer.subject)
  // That list also has the nodes, and does not count a service's addresses as further faults.
  if (isProject && answer.causes.some(({ code }) => code === 'namespace-failing'))
    return troubleLines(client, [answer.subject.name], isStale)
  return answerLines(client, isStale?.() ? { ...answer, well: noFaultKnown } : answer, isProject)
}

/** All that is in trouble in these namespaces; an empty name is all of them. */
export const troublesIn = (client: Client, namespaces: readonly string[]): Promise<readonly Answer[]> =>
  explained(client, (world) => whyAll(namespaces, world))

/** A project's services have addresses that nobody asked for. It is no news that those fail with them. */
const onlyRepeats = ({ subject, causes }: Answer): boolean =>
  subject.kind.kind === 'Service' &&
  causes.every(({ behind = [] }) => behind.length > 0 && behind.every(({ isTold }) => isTold === true))

/** The answers to word for a project. Nodes are among them if nothing but projects is asked about, or in trouble. */
async function projectTroubles(client: Client, namespaces: readonly string[], answers: readonly Answer[]) {
  const inNamespaces = answers.filter(({ subject }) => subject.namespace !== '')
  const named = namespaces
    .filter((name) => name !== '')
    .map((name) => ({ kind: kinds.namespaces, namespace: '', name }))
  const subjects = [...inNamespaces.map(({ subject }) => subject), ...named]
  const verdicts = await Promise.all(subjects.map((subject) => isOfDeployed(client, subject)))
  const isAll = verdicts.length > 0 && verdicts.every((verdict) => verdict)
  return new Set(isAll ? answers : inNamespaces.filter((_, index) => verdicts[index]))
}

/** The same as lines. `isAfterTrouble`: they follow a problem of the whole cluster. */
export async function troubleLines(
  client: Client,
  namespaces: readonly string[],
  isStale?: IsStale,
  isAfterTrouble = false,
): Promise<readonly string[]> {
  const answers = await troublesIn(client, namespaces)
  if (answers.length === 0 && isStale?.()) return [noFaultKnown]
  if (answers.length === 0 && isAfterTrouble) return ['No object is in trouble on the node that answers.']
  if (answers.length === 0)
    return [namespaces.includes('') ? 'Nothing is in trouble.' : `Nothing is in trouble in ${listed(namespaces)}.`]
  const lines: string[] = []
  const shown = answers.slice(0, mostTroubles)
  const ofProjects = await projectTroubles(client, namespaces, shown)
  for (const answer of shown) {
    const isProject = ofProjects.has(answer)
    if (isProject && onlyRepeats(answer)) continue
    lines.push(...(lines.length === 0 ? [] : ['']), ...(await titledLines(client, answer, '', isProject)))
  }
  const others = answers.slice(mostTroubles).map((answer) => titleOf(answer, ''))
  return others.length === 0 ? lines : [...lines, '', `${others.length} more are unhealthy:`, ...indented(others)]
}
