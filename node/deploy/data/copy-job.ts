// The Job in whose container a new volume is filled, and the scripts that the command runs there. In a container, no
// link in the data can lead to a file of the node, and the volume may be of any storage class. Pure.
import { nodeCpAnnotation } from '../../objects/docker/annotations.ts'
import type { NodeAffinity } from '../../objects/generated/core-v1.ts'
import { literal } from '../convert/environment.ts'
import { podSpecOf } from '../convert/live.ts'
import { copyFolderCommand, exactTar, ofNode } from '../convert/storage/copy-scripts.ts'
import { type ProjectObject, serviceLabel, type WorkloadObject } from '../convert/types.ts'
import { copyImage, jobNameOf } from '../rollout/importing.ts'
import type { DataSource } from './types.ts'

/** The container ends after so long without a command in it, as when the deployment was killed. */
const idleSeconds = 600

const waitScript = `trap 'exit 1' TERM
idle=0
while [ $idle -lt ${idleSeconds} ]; do
  sleep 1 & wait $!
  set -- /proc/[0-9]*
  if [ $# -gt 1 ]; then idle=0; else idle=$((idle + 1)); fi
done
exit 1`

/** Gives the space of a partial copy back. A deleted volume is kept for days. */
export const discardScript = 'find /volume -mindepth 1 -maxdepth 1 -exec rm -rf {} +'

/** Prints the volume's block size, its blocks and its free ones, and whether the node lends GNU tar. */
export const inspectScript = `set -e
[ -z "$(ls -A /volume | grep -vx lost+found)" ] || { echo 'the new volume is not empty' >&2; exit 1; }
stat -f -c '%S %b %a' /volume
${ofNode('tar')} --version 2>/dev/null | grep -o 'GNU tar' || true`

/** Unpacks its input, and reads it to the end: the sender's own failure comes after the archive's end mark. */
export function unpackScript(hasGnuTar: boolean, opensModes: boolean): string {
  const tar = hasGnuTar ? `${exactTar} -p --warning=none` : 'tar --numeric-owner'
  return `${tar} -x -f - -C /volume && cat >/dev/null || { ${discardScript}; exit 1; }
${opensModes ? 'chmod -R a+rwX /volume &&' : ''} sync -f /volume`
}

/** Copies the node's folder, and prints the kilobytes that have arrived every few seconds. */
export const copyFolderScript = `while sleep 5 >/dev/null 2>&1; do busybox du -sk /volume 2>/dev/null; done </dev/null &
${copyFolderCommand} && sync -f /volume
status=$?
kill $!
exit $status`

/** A quota may demand that these are stated. */
const resources = { requests: { cpu: '0', memory: '0' }, limits: { cpu: '1', memory: '512Mi' } }

const claimsOf = (object: ProjectObject): readonly string[] =>
  (podSpecOf(object)?.volumes ?? []).flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? [])

/** The claim, and all that must lie on one node with it because services share them. */
function claimsAround(claim: string, objects: readonly ProjectObject[]): readonly string[] {
  const group = new Set([claim])
  for (const member of group)
    for (const claims of objects.map(claimsOf)) if (claims.includes(member)) for (const one of claims) group.add(one)
  return [...group]
}

/** The constraints of all these services together. A converted service has at most one term. */
function nodeAffinityOf(services: readonly ProjectObject[], node: string | undefined): NodeAffinity | undefined {
  const matchExpressions = services
    .map((service) => podSpecOf(service)?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution)
    .flatMap((required) => required?.nodeSelectorTerms[0]?.matchExpressions ?? [])
  const matchFields = node === undefined ? [] : [{ key: 'metadata.name', operator: 'In', values: [node] }]
  if (matchExpressions.length + matchFields.length === 0) return undefined
  return { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions, matchFields }] } }
}

/** It goes where the volume's services may go. It can only read the folder of a node. */
export function copyJob(source: DataSource, claim: ProjectObject, objects: readonly ProjectObject[]): WorkloadObject {
  const name = jobNameOf(source.claim)
  const claims = claimsAround(source.claim, objects)
  const services = objects.filter((object) => claimsOf(object).some((one) => claims.includes(one)))
  const folders = source.node === undefined ? [] : [{ name, hostPath: { path: source.path, type: 'Directory' } }]
  const container = {
    name: 'copy',
    image: copyImage,
    imagePullPolicy: 'IfNotPresent',
    command: ['/bin/sh', '-c', literal(waitScript)],
    resources,
    volumeMounts: [
      { name: source.claim, mountPath: '/volume' },
      ...folders.map(() => ({ name, mountPath: '/folder', readOnly: true })),
    ],
  }
  const spec = {
    containers: [container],
    volumes: [...folders, ...claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } }))],
    restartPolicy: 'Never',
    automountServiceAccountToken: false,
    affinity: { nodeAffinity: nodeAffinityOf(services, source.node) },
    tolerations: services.flatMap((service) => podSpecOf(service)?.tolerations ?? []),
  }
  const labels = { ...claim.metadata.labels, [serviceLabel]: name }
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name, namespace: claim.metadata.namespace, labels },
    spec: { backoffLimit: 0, template: { metadata: { labels, annotations: { [nodeCpAnnotation]: '/node' } }, spec } },
  }
}
