// Claims with copies in a real cluster: a Pod that has one, and what is known of its copies.
import { join } from 'node:path'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../node/objects/generated/core-v1.ts'
import { type Copy, ownCopiesOf } from '../../../node/copies/model/copies.ts'
import { timestamp } from '../../../node/base/clock.ts'
import { firstTrialAfterMs } from '../../../node/copies/limits.ts'
import { recordAnnotation, recordOf } from '../../../node/copies/model/record.ts'
import { requesting } from '../../../node/copies/model/requests.ts'
import { storedText } from '../../../node/copies/model/stored.ts'
import type { TestCluster } from '../clusters/cluster.ts'
import { eventually } from '../eventually.ts'

/** A claim, and a Deployment whose Pod begins on this peer and has it at /data. */
export const claimWithPod = (
  name: string,
  peer: string,
  storageClass: string,
  annotations: { readonly [name: string]: string } = {},
): string => `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: ${name}, annotations: ${JSON.stringify(annotations)} }
spec: { storageClassName: ${storageClass}, accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  strategy: { type: Recreate }
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      terminationGracePeriodSeconds: 0
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - { weight: 100, preference: { matchExpressions: [{ key: kubernetes.io/hostname, operator: In, values: [${peer}] }] } }
      containers: [{ name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sleep, infinity], volumeMounts: [{ name: data, mountPath: /data }] }]
      volumes: [{ name: data, persistentVolumeClaim: { claimName: ${name} } }]
---`

/** One such claim. */
export class CopiedClaim {
  readonly #cluster: TestCluster
  readonly #name: string

  constructor(cluster: TestCluster, name: string) {
    this.#cluster = cluster
    this.#name = name
  }

  /** Runs a line in its Pod, once there is one; answers the Pod's peer and what the line has printed. */
  async shell(line: string): Promise<{ readonly peer: string | undefined; readonly printed: string }> {
    const pod = await eventually(
      `the Pod of ${this.#name}`,
      async () => (await this.#cluster.readyPods(`app=${this.#name}`))[0],
      90_000,
    )
    return {
      peer: pod.spec?.nodeName,
      printed: await this.#cluster.kubectl.ok(['exec', pod.metadata.name ?? '', '--', 'sh', '-c', line]),
    }
  }

  annotate(...settings: readonly string[]): Promise<string> {
    return this.#cluster.kubectl.ok(['annotate', '--overwrite', 'pvc', this.#name, ...settings])
  }

  async volume(): Promise<PersistentVolume> {
    const { spec } = await this.#cluster.get<PersistentVolumeClaim>('pvc', this.#name)
    return this.#cluster.get<PersistentVolume>('pv', spec?.volumeName ?? '')
  }

  /** Waits until each of these holders has a whole copy of at least so many bytes, and answers those. */
  copiesAt(holders: readonly string[], bytes: number): Promise<readonly Copy[]> {
    return eventually(
      `copies of ${this.#name} at ${holders.join(', ')}`,
      async () => {
        const whole = ownCopiesOf(await this.volume()).filter(
          (copy) => copy.damage === undefined && copy.bytes >= bytes,
        )
        const found = holders.flatMap((holder) => whole.find((copy) => copy.holder === holder) ?? [])
        return found.length === holders.length ? found : undefined
      },
      120_000,
    )
  }

  /** Backdates its repositories so that their first trial restore is due, and requests a round. None may be running. */
  async requestTrialRestore(): Promise<void> {
    const volume = await this.volume()
    const record = recordOf(volume)
    const checkedAt = timestamp(Date.now() - 2 * firstTrialAfterMs)
    const repositories = record.repositories.map((repository) => ({ ...repository, checkedAt }))
    const annotations = {
      [recordAnnotation]: storedText({ ...record, repositories }),
      ...requesting({ by: 'test', id: '1' }),
    }
    const patch = JSON.stringify({ metadata: { annotations } })
    await this.#cluster.kubectl.ok(['patch', 'pv', volume.metadata.name ?? '', '--type=merge', '-p', patch])
  }

  /** Has it come back from a copy on this peer. */
  async recoverOn(peer: string, ...flags: readonly string[]): Promise<void> {
    const { status, stdout, stderr } = await this.#cluster.shoal(
      'volume',
      'recover',
      `default/${this.#name}`,
      '--to',
      peer,
      '--yes',
      ...flags,
    )
    if (status !== 0) throw new Error(`shoal volume recover ended with ${status}: ${stdout}${stderr}`)
  }
}

/** The folder in which a peer has a copy, as this host sees it. */
export const folderOf = (cluster: TestCluster, { holder, repository }: Copy): string =>
  join(cluster.dataDirectory(holder), 'copies', repository)
