// Finds the definition of a middleware: in `x-shoal`, in the labels of the project, or in those of another project.
// For that, each service notes the middlewares of its labels on its Service. Pure.
import { isEqual, objectIn, stringIn } from '../../../objects/access.ts'
import type { Service as KubernetesService } from '../../../objects/generated/core-v1.ts'
import { parsedJson } from '../../../ingress/model/ingress/middlewares.ts'
import { addressOfAnnotation, serviceNameOf } from '../../../objects/services/dns-names.ts'
import type { Service } from '../../compose/types.ts'
import type { Converting } from '../converting.ts'
import { generatedNames } from '../mentions.ts'
import { objectName } from '../names.ts'
import { stepOf } from './middlewares.ts'
import { Options, sectionsOf } from './options.ts'
import type { Step, Texts } from './types.ts'

/** On a Service of a project: the labels of its service that define middlewares, as JSON. */
const definitionsAnnotation = 'shoal.dev/middleware-labels'
const prefix = 'traefik.http.middlewares.'

/** Chains that include each other, or expand to more middlewares than this, close their route. */
const maxSteps = 100

interface Definition {
  readonly options: Texts
  /** The namespace of its project, if that is another one. */
  readonly home?: string | undefined
}

/** The labels of a service that Traefik reads. */
export function traefikLabels({ labels, deploy }: Service): Texts {
  const own = Object.entries({ ...deploy.labels, ...labels }).filter(([key]) => /^traefik\./i.test(key))
  const all = Object.fromEntries(own)
  const options = new Options(all)
  return options.text('traefik.enable') === undefined || options.flag('traefik.enable') ? all : {}
}

/** The annotation by which other projects find the middlewares of a service. */
export function definitionAnnotations(service: Service): Texts {
  const own = Object.entries(traefikLabels(service)).filter(([key]) => key.toLowerCase().startsWith(prefix))
  return own.length === 0 ? {} : { [definitionsAnnotation]: JSON.stringify(Object.fromEntries(own)) }
}

function notedLabels({ metadata }: KubernetesService): Texts {
  const json = objectIn(parsedJson(metadata.annotations?.[definitionsAnnotation] ?? '{}'))
  return Object.fromEntries(Object.keys(json).map((key) => [key, stringIn(json, key)]))
}

function definitionsOf(name: string, { project, options }: Converting): readonly Definition[] {
  const stated = project.middlewares?.get(name) ?? project.middlewares?.get(`${name}@docker`)
  if (stated !== undefined) return [{ options: stated }]
  const among = (labels: Texts, home?: string): readonly Definition[] => {
    const found = sectionsOf(labels, prefix).get(name)
    return found === undefined ? [] : [{ options: found, home }]
  }
  const own = project.services.flatMap((service) => among(traefikLabels(service)))
  if (own.length > 0) return own
  return (options.otherServices ?? []).flatMap((other) => among(notedLabels(other), other.metadata.namespace))
}

/** `SERVICE.NAMESPACE` of the Service with the cluster IP for a name in a project. */
function serviceFor(name: string, home: string, converting: Converting): string | undefined {
  const { project, options, namespace } = converting
  if (home !== namespace) {
    const named = options.otherServices?.find(
      ({ metadata }) => metadata.namespace === home && metadata.name === serviceNameOf(name),
    )
    const address = named?.metadata.annotations?.[addressOfAnnotation]
    return address === undefined ? undefined : `${address}.${home}`
  }
  const named = project.services.find((service) =>
    [service.name, ...service.aliases, ...generatedNames(service, project)].some((one) => one.toLowerCase() === name),
  )
  return named?.deploy.endpointMode === 'vip' ? `${objectName(named.name)}-ip.${home}` : undefined
}

/** A name without a dot is never looked for in other projects: a stranger of that name might admit everybody. */
function locate(url: string, home: string, converting: Converting): string | undefined {
  const [, scheme = '', written = '', rest = ''] = /^(\w+:\/\/)(\[.*?\]|[^:/?]*)(.*)$/s.exec(url) ?? []
  const host = written.toLowerCase()
  const [, name, project] = /^([^.]+)\.([^.]+)$/.exec(host) ?? []
  const ofProject = name === undefined || project === undefined ? undefined : serviceFor(name, project, converting)
  const service = serviceFor(host, home, converting) ?? ofProject
  if (service !== undefined) return `${scheme}${service}.svc${rest}`
  return /[.:]/.test(host) ? url : undefined
}

function closing(name: string, why: string, remedy = `Correct it, or replace it in x-shoal.middlewares.${name}`): Step {
  return { name, fault: `the middleware ${name} ${why}. ${remedy}` }
}

function missing(name: string): Step {
  const way = name.endsWith('@file')
    ? "Name Traefik's dynamic configuration in x-shoal.traefik_files"
    : 'Deploy the project whose labels define it and then this one again'
  return closing(name, 'is not defined', `${way}, or define it in x-shoal.middlewares.${name} at the top of the file`)
}

/** The steps of a router's middlewares, with each chain replaced by its members. */
export function stepsOf(names: readonly string[], converting: Converting): readonly Step[] {
  const steps: Step[] = []
  const waiting = [...names]
  for (let taken = 0; waiting.length > 0; taken++) {
    const name = (waiting.shift() ?? '').replace(/@(docker|swarm)$/, '')
    if (taken === maxSteps) return [closing(name, `is in a chain without end, or of more than ${maxSteps}`)]
    const [definition, ...others] = definitionsOf(name, converting)
    if (definition === undefined) return [missing(name)]
    const { options, home } = definition
    const isSame = (other: Definition): boolean => isEqual(other.options, options) && other.home === home
    if (!others.every(isSame)) return [closing(name, 'has several definitions')]
    const members = Object.keys(options).length === 1 ? new Options(options).list('chain.middlewares') : []
    if (members.length > 0) {
      // A member without a provider has that of its chain.
      const provider = /@.*/s.exec(name)?.[0] ?? ''
      waiting.unshift(...members.map((member) => (member.includes('@') ? member : member + provider)))
      continue
    }
    const shown = home === undefined ? name : `${name} of the project ${home}`
    const step = stepOf(shown, options, (url) => locate(url, home ?? converting.namespace, converting))
    if (step.fault !== undefined) return [closing(name, step.fault)]
    if (!steps.some((earlier) => earlier.name === shown)) steps.push(step)
  }
  return steps
}
