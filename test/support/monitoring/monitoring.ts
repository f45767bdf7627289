// Prometheus in a cluster as people run it: a Pod with an account of its own that finds through the cluster's API what
// there is to read. Debian 12 builds it without the discovery for Kubernetes, so it is that of a later release.
// kube-state-metrics is not in Debian; a page of what it would say of the Pods stands in, for the joins.
import { execFileSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { buildImage, busyboxRecipe } from '../../../node/cli/machines/images.ts'
import type { ImageRecipe } from '../../../node/cli/machines/images.ts'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'

const cache = join(import.meta.dirname, '../../../.cache/prometheus')
const image = 'docker.io/library/prometheus:debian'

const recipe: ImageRecipe = {
  name: image,
  packages: ['libc6', 'busybox-static'],
  entrypoint: [],
  command: [],
  stopSignal: 'SIGTERM',
  environment: busyboxRecipe.environment,
  finish: (root) => {
    // Where everything lies under /usr, the loader is still asked for here.
    for (const folder of ['lib', 'lib64'])
      if (!existsSync(join(root, folder))) symlinkSync(`usr/${folder}`, join(root, folder))
    busyboxRecipe.finish(root)
    const later = execFileSync(join(import.meta.dirname, '../../later-package.sh'), ['forky', 'prometheus'], {
      encoding: 'utf8',
    }).trim()
    copyFileSync(join(later, 'usr/bin/prometheus'), join(root, 'bin/prometheus'))
    rmSync(later, { recursive: true })
  },
}

/** Where the image's archive is; made once a checkout. */
export async function prometheusArchive(): Promise<string> {
  mkdirSync(cache, { recursive: true })
  const archive = join(cache, 'prometheus.tar')
  await buildImage(recipe, archive, join(cache, 'packages'))
  return archive
}

const account = '/var/run/secrets/kubernetes.io/serviceaccount'
const secured = { scheme: 'https', authorization: { credentials_file: `${account}/token` } }
const joinPath = { source_labels: ['__metrics_path__'], target_label: 'metrics_path' }

/** A path of every kubelet, under the job and the label that kube-prometheus gives it. */
const kubelet = (path: string): object => ({
  job_name: `kubelet${path}`,
  metrics_path: path,
  ...secured,
  tls_config: { insecure_skip_verify: true },
  honor_labels: true,
  kubernetes_sd_configs: [{ role: 'node' }],
  relabel_configs: [
    { target_label: 'job', replacement: 'kubelet' },
    joinPath,
    { source_labels: ['__meta_kubernetes_node_name'], target_label: 'node' },
  ],
})

/** Every peer's API under the name of one of the programs that it stands for, found in one of two ways. */
const peers =
  (role: 'endpoint' | 'endpointslice') =>
  (job: string): object => ({
    job_name: job,
    ...secured,
    tls_config: { ca_file: `${account}/ca.crt`, server_name: 'kubernetes' },
    kubernetes_sd_configs: [{ role: role === 'endpoint' ? 'endpoints' : role, namespaces: { names: ['default'] } }],
    relabel_configs: [
      {
        source_labels: ['__meta_kubernetes_service_label_component', `__meta_kubernetes_${role}_port_name`],
        regex: 'apiserver;https',
        action: 'keep',
      },
    ],
  })

/**
 * What says that it can be read, in the way that is usual for Pods and for Services. The stand-in does not say what
 * kind of page it has.
 */
const annotated = (role: 'pod' | 'service', job: string): object => ({
  job_name: job,
  honor_labels: true,
  fallback_scrape_protocol: 'PrometheusText0.0.4',
  kubernetes_sd_configs: [{ role }],
  relabel_configs: [
    { source_labels: [`__meta_kubernetes_${role}_annotation_prometheus_io_scrape`], regex: 'true', action: 'keep' },
  ],
})

/** How many targets each job has on so many peers. */
export const wantedTargets = (count: number): { readonly [job: string]: number } => ({
  kubelet: 5 * count,
  apiserver: count,
  'kube-scheduler': count,
  'kube-controller-manager': count,
  'kube-proxy': count,
  'kube-state-metrics': 1,
  services: 1,
})

const configuration = {
  global: { scrape_interval: '1s' },
  scrape_configs: [
    ...['/metrics', '/metrics/cadvisor', '/metrics/probes', '/metrics/resource', '/metrics/slis'].map(kubelet),
    ...['apiserver', 'kube-scheduler'].map(peers('endpoint')),
    ...['kube-controller-manager', 'kube-proxy'].map(peers('endpointslice')),
    annotated('pod', 'kube-state-metrics'),
    annotated('service', 'services'),
  ],
}

/** What kube-state-metrics says of Pods, as far as rules join on it. */
function stateText(pods: readonly Pod[]): string {
  const lines = pods.flatMap(({ metadata: { name, namespace }, spec, status }) => [
    `kube_pod_info{namespace="${namespace}",pod="${name}",node="${spec?.nodeName}"} 1`,
    `kube_pod_status_phase{namespace="${namespace}",pod="${name}",phase="${status?.phase}"} 1`,
    `kube_pod_owner{namespace="${namespace}",pod="${name}",owner_kind="",owner_name=""} 1`,
  ])
  return `${lines.join('\n')}\n`
}

/** A Pod that gives everybody something to count: it is scheduled, started, watched and written. */
export const passerBy = (number: number): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `passer-by-${number}`, namespace: 'monitoring', labels: { app: 'state' } },
    spec: {
      terminationGracePeriodSeconds: 0,
      containers: [
        {
          name: 'main',
          image: 'busybox',
          imagePullPolicy: 'IfNotPresent',
          command: ['httpd', '-f', '-p', '8080', '-h', '/tmp'],
        },
      ],
    },
  })

/** Prometheus' port on every Node. */
export const prometheusPort = 30_909

/** Everything that is applied. `pods` are those that the stand-in knows. */
export function prometheusObjects(pods: readonly Pod[]): string {
  const metadata = { name: 'prometheus', namespace: 'monitoring' }
  const scraped = { 'prometheus.io/scrape': 'true' }
  const role = { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'prometheus' }
  const items = [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'monitoring' } },
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
    {
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'ClusterRole',
      metadata: { name: 'prometheus' },
      rules: [
        { apiGroups: [''], resources: ['nodes/metrics'], verbs: ['get'] },
        { nonResourceURLs: ['/metrics', '/metrics/slis'], verbs: ['get'] },
        { apiGroups: [''], resources: ['nodes', 'services', 'endpoints', 'pods'], verbs: ['get', 'list', 'watch'] },
        { apiGroups: ['discovery.k8s.io'], resources: ['endpointslices'], verbs: ['get', 'list', 'watch'] },
      ],
    },
    {
      apiVersion: 'rbac.authorization.k8s.io/v1',
      kind: 'ClusterRoleBinding',
      metadata: { name: 'prometheus' },
      roleRef: role,
      subjects: [{ kind: 'ServiceAccount', ...metadata }],
    },
    // JSON is YAML.
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata,
      data: { 'prometheus.yml': JSON.stringify(configuration), metrics: stateText(pods) },
    },
    {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata,
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '64Mi' } } },
    },
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { ...metadata, labels: { app: 'prometheus' } },
      spec: {
        serviceAccountName: 'prometheus',
        terminationGracePeriodSeconds: 0,
        containers: [
          {
            name: 'prometheus',
            image,
            imagePullPolicy: 'Never',
            command: ['prometheus', '--config.file=/etc/monitoring/prometheus.yml', '--storage.tsdb.path=/data'],
            volumeMounts: [
              { name: 'configuration', mountPath: '/etc/monitoring' },
              { name: 'data', mountPath: '/data' },
            ],
            readinessProbe: { httpGet: { path: '/-/ready', port: 9090 }, periodSeconds: 1 },
          },
          // It wants more than it may have.
          {
            name: 'busy',
            image: 'busybox',
            imagePullPolicy: 'IfNotPresent',
            command: ['sh', '-c', 'while :; do :; done'],
            resources: { limits: { cpu: '50m' } },
          },
        ],
        volumes: [
          { name: 'configuration', configMap: { name: 'prometheus' } },
          { name: 'data', persistentVolumeClaim: { claimName: 'prometheus' } },
        ],
      },
    },
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'state', namespace: 'monitoring', labels: { app: 'state' }, annotations: scraped },
      spec: {
        terminationGracePeriodSeconds: 0,
        containers: [
          {
            name: 'state',
            image: 'busybox',
            imagePullPolicy: 'IfNotPresent',
            command: ['httpd', '-f', '-p', '8080', '-h', '/page'],
            ports: [{ containerPort: 8080 }],
            volumeMounts: [{ name: 'page', mountPath: '/page' }],
          },
        ],
        volumes: [{ name: 'page', configMap: { name: 'prometheus' } }],
      },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'state', namespace: 'monitoring', annotations: scraped },
      spec: { selector: { app: 'state' }, ports: [{ port: 80, targetPort: 8080 }] },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { type: 'NodePort', selector: { app: 'prometheus' }, ports: [{ port: 9090, nodePort: prometheusPort }] },
    },
  ]
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items })
}
