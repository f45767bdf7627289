// The variables of a container. What may be confidential goes into a Secret; the rest stands in the Pod, where people
// can read it.
import { compareTexts } from '../../../protocol/base/text-order.ts'
import type { EnvVar } from '../../objects/generated/core-v1.ts'
import { environmentName } from '../../objects/names.ts'
import type { Service, Variable } from '../compose/types.ts'
import { addSecret, keyOf } from './contents.ts'
import type { Converting } from './converting.ts'

/** The text that the kubelet expands to this one: it replaces `$(NAME)`, and makes one dollar sign of two. */
export const literal = (text: string): string => text.replaceAll(/\$(?=[$(])/g, '$$$$')

function isConfidential({ name, value, isFromOutside }: Variable): boolean {
  const isNamedSo = /pass|pwd|secret|token|key|salt|auth|credential|private|dsn|hash/i.test(name)
  const holdsPassword = /:[^\s/:@]*@|(password|pwd)=/i.test(value)
  return value !== '' && (isFromOutside || isNamedSo || holdsPassword)
}

/** Those of the service, and over them those of `--env`. */
export function environmentOf(service: Service, converting: Converting): readonly EnvVar[] {
  const origin = service.at('environment')
  const given = Object.entries(converting.options.environment ?? {}).map(([name, value]) => ({
    name,
    value,
    isFromOutside: true,
  }))
  const byName = new Map([...service.environment, ...given].map((variable) => [variable.name, variable]))
  const variables = [...byName.values()].sort((a, b) => compareTexts(a.name, b.name))
  for (const { name } of variables) {
    if (environmentName(name).length > 0)
      converting.findings.refuse(origin, `"${name}" cannot be the name of a variable: use printable ASCII`)
  }
  const hidden = variables.filter(isConfidential).map(({ name, value }) => [keyOf(name), Buffer.from(value)] as const)
  const secret = hidden.length > 0 ? addSecret(hidden, { service, title: 'env', origin }, converting) : ''
  return variables.map((variable) => {
    const { name, value } = variable
    return isConfidential(variable)
      ? { name, valueFrom: { secretKeyRef: { name: secret, key: keyOf(name) } } }
      : { name, value: literal(value) }
  })
}
