// Questions to the authorizer, built step by step:
// `authorizer.group('apps').resource('deployments').namespace('x').check('create').allowed()`.
// Source: Kubernetes documentation, "Common Expression Language in Kubernetes", authorizer.
import { dnsLabel, dnsSubdomain } from '../../objects/names.ts'
import { method } from '../functions.ts'
import type { Overload } from '../functions.ts'
import { opaqueType } from '../types.ts'
import { CelError, Opaque } from '../values.ts'

/** What is asked: a path of the server, or a verb on resources. */
export interface Asked {
  /** Another user than the one whose request is judged. */
  readonly serviceAccount?: { readonly namespace: string; readonly name: string }
  readonly path?: string
  readonly verb: string
  readonly group: string
  readonly resource: string
  readonly subresource: string
  readonly namespace: string
  readonly name: string
  readonly fieldSelector?: string
  readonly labelSelector?: string
}

export interface Decision {
  readonly isAllowed: boolean
  readonly reason: string
}

/** Decides at once, from what this peer knows. */
export type Authorize = (asked: Asked) => Decision

const names = {
  authorizer: 'kubernetes.authorization.Authorizer',
  path: 'kubernetes.authorization.PathCheck',
  group: 'kubernetes.authorization.GroupCheck',
  resource: 'kubernetes.authorization.ResourceCheck',
  decision: 'kubernetes.authorization.Decision',
} as const

const nobody: Asked = { verb: '', group: '', resource: '', subresource: '', namespace: '', name: '' }

/** A question as far as it has been put. */
class Question extends Opaque {
  readonly type
  readonly authorize: Authorize
  readonly asked: Asked

  constructor(name: string, authorize: Authorize, asked: Asked) {
    super()
    this.type = opaqueType(name)
    this.authorize = authorize
    this.asked = asked
  }

  equals(other: Opaque): boolean {
    return other instanceof Question && JSON.stringify(other.asked) === JSON.stringify(this.asked)
  }

  with(asked: Partial<Asked>, name = this.type.name): Question {
    return new Question(name, this.authorize, { ...this.asked, ...asked })
  }
}

class Answer extends Opaque {
  readonly type = opaqueType(names.decision)
  readonly decision: Decision

  constructor(decision: Decision) {
    super()
    this.decision = decision
  }

  equals(other: Opaque): boolean {
    return (
      other instanceof Answer &&
      other.decision.isAllowed === this.decision.isAllowed &&
      other.decision.reason === this.decision.reason
    )
  }
}

export const authorizerType = opaqueType(names.authorizer)

/** The value of the variable `authorizer`. */
export const authorizerOf = (authorize: Authorize): Opaque => new Question(names.authorizer, authorize, nobody)

export const resourceCheckType = opaqueType(names.resource)

/** The value of `authorizer.requestResource`: the question about the resource that a request is for. */
export const resourceCheckOf = (authorize: Authorize, target: Partial<Asked>): Opaque =>
  new Question(names.resource, authorize, { ...nobody, ...target })

function given(value: string, name: string): string {
  if (value.trim() === '') throw new CelError(`${name} must not be empty`)
  return value
}

function account(namespace: string, name: string): NonNullable<Asked['serviceAccount']> {
  const [problem] = [
    ...dnsSubdomain(name).map((error) => `Invalid service account name: ${error}`),
    ...dnsLabel(namespace).map((error) => `Invalid service account namespace: ${error}`),
  ]
  if (problem !== undefined) throw new CelError(problem)
  return { namespace, name }
}

const ask = (question: Question, verb: string): Answer => new Answer(question.authorize({ ...question.asked, verb }))

export const authorizerFunctions: readonly Overload[] = [
  method('path', [names.authorizer, 'string'], names.path, (question: Question, path) =>
    question.with({ path: given(path, 'path') }, names.path),
  ),
  method('group', [names.authorizer, 'string'], names.group, (question: Question, group) =>
    question.with({ group }, names.group),
  ),
  method(
    'serviceAccount',
    [names.authorizer, 'string', 'string'],
    names.authorizer,
    (question: Question, namespace, name) => question.with({ serviceAccount: account(namespace, name) }),
  ),
  method('resource', [names.group, 'string'], names.resource, (question: Question, resource) =>
    question.with({ resource: given(resource, 'resource') }, names.resource),
  ),
  method('subresource', [names.resource, 'string'], names.resource, (question: Question, subresource) =>
    question.with({ subresource }),
  ),
  method('namespace', [names.resource, 'string'], names.resource, (question: Question, namespace) =>
    question.with({ namespace }),
  ),
  method('name', [names.resource, 'string'], names.resource, (question: Question, name) => question.with({ name })),
  method(
    'fieldSelector',
    [names.resource, 'string'],
    names.resource,
    (question: Question, fieldSelector) => question.with({ fieldSelector }),
    'selector',
  ),
  method(
    'labelSelector',
    [names.resource, 'string'],
    names.resource,
    (question: Question, labelSelector) => question.with({ labelSelector }),
    'selector',
  ),
  method('check', [names.path, 'string'], names.decision, ask, 'check'),
  method('check', [names.resource, 'string'], names.decision, ask, 'check'),
  method('allowed', [names.decision], 'bool', ({ decision }: Answer) => decision.isAllowed),
  method('reason', [names.decision], 'string', ({ decision }: Answer) => decision.reason),
  // A peer decides from its own copy, which cannot fail.
  method('errored', [names.decision], 'bool', () => false),
  method('error', [names.decision], 'string', () => ''),
]
