// Earlier revisions of a workload, each with what is different from now, and the way back: as `kubectl rollout undo`.
// Deployments keep them as ReplicaSets, StatefulSets and DaemonSets as ControllerRevisions.
import { h } from 'preact'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { dump } from 'js-yaml'
import { send } from '../api.ts'
import { useCollection } from '../collection.ts'
import { diffLines, hunks } from '../diff.ts'
import { age } from '../health.ts'
import { pathOf } from '../objects.ts'
import type { Item, Kind, Workload } from '../objects.ts'
import { ask } from '../parts/asking.ts'
import { absence, card, empty, useNow } from '../parts/pieces.ts'

interface Kept extends Item {
  /** Of ReplicaSets. */
  readonly spec?: { readonly template?: Template }
  /** Of ControllerRevisions. */
  readonly data?: { readonly spec?: { readonly template?: Template } }
  readonly revision?: number
}

interface Template {
  readonly metadata?: { readonly labels?: { readonly [key: string]: string } }
  readonly [field: string]: unknown
}

interface Revision {
  /** It has 64 bits. */
  readonly number: bigint
  readonly madeAt: string | undefined
  readonly template: Template
}

const hashLabel = 'pod-template-hash'

/** Without what the controller adds for itself. */
function plain(template: Template): Template {
  const own = Object.fromEntries(Object.entries(template).filter(([field]) => field !== '$patch'))
  const labels = Object.fromEntries(
    Object.entries(template.metadata?.labels ?? {}).filter(([key]) => key !== hashLabel),
  )
  return template.metadata === undefined ? own : { ...own, metadata: { ...template.metadata, labels } }
}

function numberOf({ revision, metadata }: Kept): bigint {
  const text = String(revision ?? metadata.annotations?.['deployment.kubernetes.io/revision'])
  return /^\d+$/.test(text) ? BigInt(text) : 0n
}

/** The revisions that belong to a workload, the newest first. */
export function revisionsOf(workload: Item, kept: readonly Kept[]): readonly Revision[] {
  return kept
    .flatMap((one) => {
      const template = one.spec?.template ?? one.data?.spec?.template
      if (
        template === undefined ||
        one.metadata.ownerReferences?.some(({ uid }) => uid === workload.metadata.uid) !== true
      )
        return []
      const number = numberOf(one)
      return [{ number, madeAt: one.metadata.creationTimestamp, template: plain(template) }]
    })
    .sort((a, b) => Number(b.number - a.number))
}

const textOf = (template: Template): string => dump(template, { lineWidth: -1, sortKeys: true })

function askBack(kind: Kind, { metadata }: Item, { number, template }: Revision): void {
  ask({
    title: `Take ${metadata.name} back to revision ${number}?`,
    text: 'Its Pods are replaced in turn by those of that revision.',
    action: 'Roll back',
    danger: false,
    run: async () => {
      await send(
        'PATCH',
        pathOf(kind, metadata.namespace, metadata.name),
        [{ op: 'replace', path: '/spec/template', value: template }],
        'application/json-patch+json',
      )
      return `${metadata.name} goes back to revision ${number}`
    },
  })
}

export interface RevisionsProps {
  readonly kind: Kind
  readonly workload: Workload
}

export function Revisions({ kind, workload }: RevisionsProps): JSX.Element {
  const now = useNow()
  const [open, show] = useState<bigint | undefined>(undefined)
  const found = useCollection<Kept>(
    `/apis/apps/v1/namespaces/${encodeURIComponent(workload.metadata.namespace ?? '')}/${kind.kind === 'Deployment' ? 'replicasets' : 'controllerrevisions'}`,
  )
  const all = revisionsOf(workload, found.items)
  const present = textOf(plain((workload.spec?.template as Template | undefined) ?? {}))
  return (
    absence(found, 'revisions') ??
    (all.length === 0
      ? empty('There are no revisions yet.')
      : card(
          'Revisions',
          h(
            'ul',
            { class: 'lines' },
            all.map((revision) => {
              const changes = hunks(diffLines(present, textOf(revision.template)))
              const isPresent = changes.every((line) => line === undefined)
              return h(
                'li',
                { key: String(revision.number) },
                h(
                  'span',
                  null,
                  h('b', null, `Revision ${revision.number}`),
                  h('small', null, `made ${age(revision.madeAt, now)} ago`),
                ),
                isPresent
                  ? h('span', { class: 'quiet' }, 'runs now')
                  : h(
                      'span',
                      { class: 'acts' },
                      h(
                        'button',
                        {
                          class: 'small',
                          'aria-expanded': open === revision.number,
                          onClick: () => show(open === revision.number ? undefined : revision.number),
                        },
                        'What is different',
                      ),
                      h('button', { class: 'small', onClick: () => askBack(kind, workload, revision) }, 'Roll back'),
                    ),
                isPresent || open !== revision.number
                  ? undefined
                  : h(
                      'pre',
                      { class: 'value diff', tabIndex: 0 },
                      changes.map((line, i) =>
                        line === undefined
                          ? h('span', { key: i }, '…\n')
                          : h(
                              'span',
                              { key: i, class: line.sign === '+' ? 'put' : line.sign === '-' ? 'taken' : '' },
                              `${line.sign} ${line.text}\n`,
                            ),
                      ),
                    ),
              )
            }),
          ),
        ))
  )
}
