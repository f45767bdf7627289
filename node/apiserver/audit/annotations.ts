// How authorization and admission add annotations to the audit events of the request that they work on. The request is
// found by the asynchronous context, so nothing is handed through the verbs, and nothing is done for a request that is
// not audited.
// Source: Kubernetes documentation, "Audit Annotations".
import { AsyncLocalStorage } from 'node:async_hooks'

/**
 * The least level of an event that has the annotation. What repeats a part of the object, such as a webhook's patch,
 * needs `Request`.
 */
export type AnnotationLevel = 'Metadata' | 'Request'

/** Takes the annotations of one request. */
export interface Annotated {
  annotate(key: string, value: string, level: AnnotationLevel): void
}

const current = new AsyncLocalStorage<Annotated | undefined>()

/**
 * Runs the work of one request. Without `annotated` its annotations go nowhere, even if another request has caused it.
 */
export const withAnnotations = <T>(annotated: Annotated | undefined, work: () => T): T => current.run(annotated, work)

/** Whether the present request is audited. Ask before you compute a value that nobody else needs. */
export const isAudited = (): boolean => current.getStore() !== undefined

/**
 * Adds an annotation to the audit events of the present request. A later value of the same key replaces the earlier
 * one.
 */
export function annotateAudit(key: string, value: string, level: AnnotationLevel = 'Metadata'): void {
  current.getStore()?.annotate(key, value, level)
}

/** The server's own annotations lie under these. */
const ownKeys = /^((authorization|audit|[\w.-]+\.admission)\.k8s\.io|pod-security\.kubernetes\.io)\//

/**
 * Adds what a policy or a webhook says, under a key that begins with its name. None speaks for the server, whose words
 * are believed and never withheld.
 */
export function annotateForOther(key: string, value: string): void {
  if (!ownKeys.test(key)) annotateAudit(key, value)
}

/** The annotation that says whether the request was allowed. */
export const decisionAnnotation = 'authorization.k8s.io/decision'

/** Says what authorization has decided. */
export function annotateDecision({ allowed, reason }: { readonly allowed: boolean; readonly reason: string }): void {
  annotateAudit(decisionAnnotation, allowed ? 'allow' : 'forbid')
  annotateAudit('authorization.k8s.io/reason', reason)
}
