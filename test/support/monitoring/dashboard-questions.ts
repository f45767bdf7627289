// What rules and dashboards for Kubernetes ask Prometheus of the parts that Shoal has: metrics, selectors and joins as
// the kubernetes-mixin has them in the form in which kube-prometheus installs it. Each must have an answer.

const containers = 'job="kubelet",metrics_path="/metrics/cadvisor"'
const kubelet = 'job="kubelet",metrics_path="/metrics"'
const api = 'job="apiserver"'
const scheduler = 'job="kube-scheduler"'

const rate = (metric: string, selector: string): string => `rate(${metric}{${selector}}[1m])`
const quantile = (metric: string, selector: string, by = 'instance'): string =>
  `histogram_quantile(0.99, sum by (${by}, le) (${rate(`${metric}_bucket`, selector)}))`
/** Figures of containers with the node of their Pod, which kube-state-metrics knows. */
const onNode = (figure: string): string =>
  `${figure} * on (cluster, namespace, pod) group_left(node) topk by (cluster, namespace, pod) (1, max by (cluster, namespace, pod, node) (kube_pod_info{node!=""}))`
const withNode = (figure: string): string =>
  `sum by (cluster, instance, le) (${figure}) * on (cluster, instance) group_left(node) max by (cluster, instance, node) (kubelet_node_name{${kubelet}})`

/** Expressions by what they are for. */
export const dashboardQuestions: { readonly [what: string]: string } = {
  'processor time of containers': onNode(
    `sum by (cluster, namespace, pod, container) (${rate('container_cpu_usage_seconds_total', `${containers},image!=""`)})`,
  ),
  ...Object.fromEntries(
    ['working_set_bytes', 'rss', 'cache', 'swap'].map((part) => [
      `memory of containers: ${part}`,
      onNode(`container_memory_${part}{${containers},image!=""}`),
    ]),
  ),
  'throttled containers': `sum by (container, pod, namespace) (increase(container_cpu_cfs_throttled_periods_total{${containers},container!=""}[1m])) / sum by (container, pod, namespace) (increase(container_cpu_cfs_periods_total{${containers}}[1m]))`,
  ...Object.fromEntries(
    ['receive', 'transmit'].flatMap((way) =>
      ['bytes', 'packets', 'packets_dropped'].map((part) => [
        `network of Pods: ${way} ${part}`,
        `sum by (namespace, pod) (${rate(`container_network_${way}_${part}_total`, `${containers},namespace!=""`)})`,
      ]),
    ),
  ),
  kubelets: `sum(kubelet_node_name{${kubelet}})`,
  'Pods of kubelets': `sum(kubelet_running_pods{${kubelet}}) > 0`,
  'running containers': `sum(kubelet_running_containers{${kubelet},container_state="running"})`,
  'volumes that are there': `sum(volume_manager_total_volumes{${kubelet},state="actual_state_of_world"})`,
  'volumes that are wanted': `sum(volume_manager_total_volumes{${kubelet},state="desired_state_of_world"})`,
  'calls to the runtime': `sum by (operation_type, instance) (${rate('kubelet_runtime_operations_total', kubelet)})`,
  'time of calls to the runtime': quantile(
    'kubelet_runtime_operations_duration_seconds',
    kubelet,
    'instance, operation_type',
  ),
  'starts of Pods': `sum by (instance) (kubelet_pod_start_duration_seconds_count{${kubelet}}) > 0`,
  'passes over Pods': quantile('kubelet_pod_worker_duration_seconds', kubelet),
  'work on volumes': `sum by (instance, operation_name, volume_plugin) (${rate('storage_operation_duration_seconds_count', kubelet)})`,
  'work on control groups': `sum by (instance, operation_type) (${rate('kubelet_cgroup_manager_duration_seconds_count', kubelet)})`,
  'listings of the runtime, by Node': `histogram_quantile(0.99, ${withNode(rate('kubelet_pleg_relist_duration_seconds_bucket', kubelet))})`,
  'pauses between listings': quantile('kubelet_pleg_relist_interval_seconds', kubelet),
  'certificates of kubelets that last a month': `kubelet_certificate_manager_server_ttl_seconds{${kubelet}} > 2592000`,
  'room on claimed volumes': `kubelet_volume_stats_available_bytes{${kubelet},namespace="monitoring",persistentvolumeclaim="prometheus"} / kubelet_volume_stats_capacity_bytes{${kubelet}}`,
  'files on claimed volumes': `kubelet_volume_stats_inodes_used{${kubelet}} / kubelet_volume_stats_inodes{${kubelet}}`,
  probes: 'sum by (pod, probe_type) (prober_probe_total{metrics_path="/metrics/probes",result="successful"})',
  'resources of Nodes': 'sum by (node) (rate(node_cpu_usage_seconds_total{metrics_path="/metrics/resource"}[1m]))',
  'health of kubelets': 'kubernetes_healthcheck{metrics_path="/metrics/slis"} == 1',
  'one release': 'count(count by (git_version) (kubernetes_build_info{job!~"kube-dns|coredns"})) == 1',
  ...Object.fromEntries(
    [
      ['reads', 'LIST|GET'],
      ['writes', 'POST|PUT|PATCH|DELETE'],
    ].flatMap(([what, verbs]) => [
      [
        `${what} of the API by answer`,
        `sum by (code, resource) (${rate('apiserver_request_total', `${api},verb=~"${verbs}"`)}) > 0`,
      ],
      [
        `time of ${what} of the API`,
        `${quantile('apiserver_request_sli_duration_seconds', `${api},verb=~"${verbs}",subresource!~"proxy|attach|log|exec|portforward"`, 'resource')} > 0`,
      ],
    ]),
  ),
  'quick reads in one namespace': `sum(${rate('apiserver_request_sli_duration_seconds_bucket', `${api},verb=~"LIST|GET",scope="namespace",le=~"5(\\\\.0)?"`)})`,
  'quick reads in all namespaces': `sum(${rate('apiserver_request_sli_duration_seconds_bucket', `${api},verb=~"LIST|GET",scope="cluster",le=~"30(\\\\.0)?"`)})`,
  'certificates of clients': `histogram_quantile(0.01, sum by (job, instance, le) (${rate('apiserver_client_certificate_expiration_seconds_bucket', api)})) > 604800`,
  ...Object.fromEntries(
    [
      ['API servers', api],
      ['controllers', 'job="kube-controller-manager"'],
    ].flatMap(([who = '', selector = '']) => [
      [`keys for queues: ${who}`, `sum by (instance, name) (${rate('workqueue_adds_total', selector)})`],
      [`length of queues: ${who}`, `sum by (instance, name) (${rate('workqueue_depth', selector)})`],
      [`waits in queues: ${who}`, quantile('workqueue_queue_duration_seconds', selector, 'instance, name')],
    ]),
  ),
  'attempts to schedule': quantile('scheduler_scheduling_attempt_duration_seconds', scheduler),
  'time until Pods have a node': quantile('scheduler_pod_scheduling_sli_duration_seconds', scheduler),
  'decisions of the scheduler': quantile('scheduler_scheduling_algorithm_duration_seconds', scheduler),
  'rules of the proxy': quantile('kubeproxy_sync_proxy_rules_duration_seconds', 'job="kube-proxy"'),
  'changes until they reach the proxy': quantile('kubeproxy_network_programming_duration_seconds', 'job="kube-proxy"'),
  'requests of the parts': `sum(${rate('rest_client_requests_total', 'job="kube-controller-manager",code=~"2.."')})`,
  'time of these requests': quantile('rest_client_request_duration_seconds', scheduler, 'verb'),
  ...Object.fromEntries(
    [api, kubelet, scheduler].flatMap((selector) => [
      [`memory: ${selector}`, `process_resident_memory_bytes{${selector}}`],
      [`processor: ${selector}`, `${rate('process_cpu_seconds_total', selector)} > 0`],
    ]),
  ),
}
