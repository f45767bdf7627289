// What the volume holds that nearly every Pod is given: a token, the cluster's CA and the namespace.
// Source: Kubernetes documentation, "Managing Service Accounts", bound service account token volume.
import type { JsonObject } from '../json.ts'

/** It is valid and has all its defaults, so whoever meets this very object need not look into it. */
export const tokenProjection: JsonObject = {
  sources: [
    { serviceAccountToken: { expirationSeconds: 3607, path: 'token' } },
    { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
    {
      downwardAPI: { items: [{ path: 'namespace', fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.namespace' } }] },
    },
  ],
  defaultMode: 420,
}
