# Sorts an export of a k3s cluster into the files of docs/from-k3s.md, and removes what only that cluster could use.
# It does not judge what Shoal supports: the API server does that in the dry run. Where other objects
# protected a route, it says so on the route, in Traefik's own annotations. This file must remain ASCII.
#   jq -r --arg file base.json --arg without 'metallb|kube-vip' -f from-k3s.jq k3s.json

def among(values): . as $value | any(values; . == $value);
def annotation($key): .metadata.annotations[$key] // "";
def key: "\(.metadata.namespace // "")/\(.metadata.name)";
def group: .apiVersion | sub("/?[^/]*$"; "");
def controller: first(.metadata.ownerReferences[]? | select(.controller) | .kind) // "";
def isClaim: .kind == "PersistentVolumeClaim";
def isLocalPath: annotation("pv.kubernetes.io/provisioned-by") == "rancher.io/local-path";

# These describe the old machines, or something that has already happened.
def isTransient:
  .metadata.deletionTimestamp != null
  or (.kind == "Pod" and (.status.phase | among("Succeeded", "Failed")))
  or (group | among("k3s.cattle.io", "events.k8s.io", "coordination.k8s.io", "certificates.k8s.io"))
  or ("\(group)/\(.kind)" | among(
    "/Node", "/Event", "batch/Job", "networking.k8s.io/IPAddress", "resource.k8s.io/ResourceSlice",
    "storage.k8s.io/" + ("CSINode", "CSIStorageCapacity", "VolumeAttachment")));

# A controller creates these again, but not the data of a claim or the password in a Secret.
def isDerived: controller == "Pod" or (controller != "" and (isClaim or .kind == "Secret" | not));

def isOfControlPlane:
  (.metadata.labels["kubernetes.io/bootstrapping"] != null)
  or ("\(.kind)/\(.metadata.name)" | among("ServiceCIDR/kubernetes", "ConfigMap/kube-root-ca.crt"))
  or ([.metadata.managedFields[]?.manager] | length > 0 and all(test(
    "^(k3s|helm-controller@|kube-apiserver|kube-controller-manager|api-priority-and-fairness)")));

# k3s marks the user's files in its manifests folder in the same way as its own, so only the names tell them apart.
def isPackaged:
  (annotation("objectset.rio.cattle.io/owner-gvk") | test("Kind=(HelmChart|Service)$"))
  or (annotation("objectset.rio.cattle.io/owner-name") | among(
    "ccm", "coredns", "local-storage", "rolebindings", "runtimes", "traefik", "gateway-api-crd",
    "aggregated-metrics-reader", "auth-delegator", "auth-reader", "resource-reader",
    "metrics-apiservice", "metrics-server-deployment", "metrics-server-service"))
  or ("\(annotation("meta.helm.sh/release-namespace"))/\(annotation("meta.helm.sh/release-name"))"
    | among("kube-system/" + ("traefik", "traefik-crd", "gateway-api-crd")))
  or (key | test("^kube-system/sh\\.helm\\.release\\.v1\\.(traefik|traefik-crd|gateway-api-crd)\\."));

def isSkipped($controllerAccounts):
  isTransient or isDerived or isPackaged or isLocalPath
  or ($without != "" and (key | test($without)))
  # The control plane also creates the claims of StatefulSets.
  or (isOfControlPlane and (isClaim | not))
  or (.kind == "ServiceAccount" and (key | among($controllerAccounts[])));

# A definition of k3s is needed to check the user's objects of that kind. The Gateway API is built into Shoal.
def isNeededBy($objects):
  .kind == "CustomResourceDefinition" and .spec.group != "gateway.networking.k8s.io"
  and ([.spec.group, .spec.names.kind] | among($objects[] | [group, .kind]));

def withoutAnnotations($pattern):
  if .metadata.annotations then .metadata.annotations |= with_entries(select(.key | test($pattern) | not)) else . end;

# Owner references must go: their uids are unknown in the new cluster, whose garbage collector would delete the object.
def portable($localVolumes):
  # From a load balancer's status, the API server warns that the address will change.
  if .kind == "Service" then . else del(.status) end
  | .metadata |= ({name, namespace, labels, annotations} | del(.[] | nulls))
  | withoutAnnotations("^(objectset\\.rio\\.cattle\\.io/|deployment\\.kubernetes\\.io/revision$)")
  | if isClaim then
      withoutAnnotations("^(pv|volume|volume\\.beta)\\.kubernetes\\.io/(bind|bound|selected|storage-provisioner)")
      | if .spec.volumeName | among($localVolumes[].metadata.name)
        then del(.spec | .volumeName, .dataSource, .dataSourceRef) else . end
    elif .kind == "PersistentVolume" then
      # Both clusters now know this storage, so the new one must not delete it.
      del(.spec.claimRef | .uid, .resourceVersion) | .spec.persistentVolumeReclaimPolicy = "Retain"
    elif .type == "kubernetes.io/service-account-token" then
      del(.data) | withoutAnnotations("/service-account\\.uid$")
    elif .kind == "Pod" then del(.spec | .nodeName, .ephemeralContainers)
    else . end;

def isOfTraefik($kind): .kind == $kind and (group | among("traefik.io", "traefik.containo.us"));
def traefikName($namespace):
  if .name | contains("@") then .name else "\(.namespace // $namespace)-\(.name)@kubernetescrd" end;

# Only what is known not to protect is left out: a middleware or TLS option that is not in the export counts.
def harmlessGuards:
  if isOfTraefik("Middleware") and (.spec // {} | keys - ["redirectScheme", "redirectRegex", "compress"] == [])
  then {setting: "middlewares", name: (.metadata | traefikName(""))}
  elif isOfTraefik("TLSOption") and .spec.clientAuth == null
  then {setting: "tls.options", name: (.metadata | traefikName(""))}
  else empty end;

# Whether each alternative of a rule requires a host. In its input, H stands for a Host matcher.
def requiresHost:
  "[(](?<inner>[^()]*)[)]" as $parentheses
  | if test($parentheses) then sub($parentheses; if .inner | requiresHost then "H" else "-" end) | requiresHost
    else split("||") | length > 0 and all(test("(^|&)H(&|$)")) end;

# The hosts that a rule of an IngressRoute can match, with "*" for any.
def matchedHosts:
  if gsub("`[^`]*`|\"[^\"]*\"|[\\s,]"; "") | gsub("\\bHost[(][)]"; "H") | requiresHost
  then [scan("\\bHost\\s*[(]([^)]*)")[] | scan("[^`\",\\s]+") | ascii_downcase | rtrimstr(".")]
  else ["*"] end;

# The entry points `traefik` and `metrics` have ports of their own, for the dashboard and for Prometheus.
def routeGuards:
  select(isOfTraefik("IngressRoute") and (.spec.entryPoints // [] | . == [] or . - ["traefik", "metrics"] != []))
  | .metadata.namespace as $namespace
  | .spec.tls.options as $options
  | .spec.routes[]?
  | {hosts: (.match // "" | matchedHosts)} + (
      ((., .services[]?).middlewares[]? | {setting: "middlewares", name: traefikName($namespace)}),
      ($options | select(.name) | {setting: "tls.options", name: traefikName($namespace)}));

def guardsInArguments:
  match("entrypoints[._][\\w-]+[._]http[._](middlewares|tls[._]options)[^=\\s]*[=\\s][\"']?([^\\s\"']+)"; "gi")
  | .captures | map(.string) as [$setting, $names]
  | {setting: ($setting | ascii_downcase | sub("_"; ".")), name: ($names | split(",")[])}
  # The TLSOption of this name is looked at in any case.
  | select(.name != "default");

# jq cannot parse YAML, so this looks for names such as shop-password@kubernetescrd below the chart's `ports`.
def guardsInPorts:
  match("(?:^|\n)( *)ports:.*(?:\n(?:\\1 .*|\\s*$))*"; "g").string
  | scan("(middlewares|options):(\\s*\\[[^\\]]*|.*(?:\n\\s*- .*)*)") as [$setting, $names]
  | {setting: ($setting | sub("options"; "tls.options")), name: ($names | scan("[\\w.-]+@\\w+"))};

def entryPointGuards:
  if isOfTraefik("TLSOption") and .metadata.name == "default"
  then {setting: "tls.options", name: (.metadata | traefikName(""))}
  elif group == "helm.cattle.io" and .metadata.name == "traefik"
  then .spec.valuesContent // "" | split("\n") | map(sub("(^|\\s)#.*|\r"; "") | select(test("\\S"))) | join("\n")
    | guardsInArguments, guardsInPorts
  elif group == "apps" and (.kind | among("Deployment", "DaemonSet", "StatefulSet"))
  then .spec.template.spec.containers[] | select(.image // "" | contains("traefik"))
    | [.command[]?, .args[]?, (.env[]? | "\(.name)=\(.value // "unknown")")] | join("\n") | guardsInArguments
  else empty end
  | .hosts = ["*"];

def covers($host): . == $host or (startswith("*") and (.[1:] as $suffix | $host | endswith($suffix)));
def servedHosts:
  if .kind == "Ingress" then (.spec.rules[]? | .host // "*"), (.spec.defaultBackend // empty | "*")
  elif .kind | among("HTTPRoute", "GRPCRoute") then .spec.hostnames[0] // "*", .spec.hostnames[1:][]?
  else empty end;

# Without Traefik, such a route would serve the protected paths to everyone. Shoal closes it for these annotations.
def withGuards($guards):
  [servedHosts] as $served
  | reduce ($guards[] | select(any(.hosts[] as $a | $served[] as $b | ($a | covers($b)) or ($b | covers($a)); .)))
      as $guard (.;
    .metadata.annotations["traefik.ingress.kubernetes.io/router.\($guard.setting)"]
      |= (. // "" | split(",") - [$guard.name] + [$guard.name] | join(",")));

# Webhooks come last, because they refuse requests until their own Pods run.
def callsPods: .kind | test("^APIService$|WebhookConfiguration$");
def file:
  if .kind | among("Namespace", "CustomResourceDefinition", "ServiceAccount",
    "StorageClass", "PriorityClass", "RuntimeClass", "IngressClass") then "base.json"
  elif callsPods or group == "apps" or (.kind | among("CronJob", "Pod", "ReplicationController")) then "workloads.json"
  else "objects.json" end;

.items
| map(select(isLocalPath)) as $localVolumes
| map(select(.metadata.labels["kubernetes.io/bootstrapping"]).subjects[]? | "\(.namespace)/\(.name)") as $accounts
| map(select(isSkipped($accounts) | not)) as $own
| map(harmlessGuards) as $harmless
| map(routeGuards, entryPointGuards | select({setting, name} | among($harmless[]) | not)) as $guards
| if $file == "volumes.txt" then
    $localVolumes[] | select(.status.phase == "Bound").spec
    | select("\(.claimRef.namespace)/\(.claimRef.name)" | among($own[] | select(isClaim) | key))
    | "\(.claimRef.namespace) \(.claimRef.name) \(.persistentVolumeReclaimPolicy) \(.local.path // .hostPath.path)"
  elif $file == "skipped.txt" then
    .[] | select(isSkipped($accounts) and (isNeededBy($own) | not) and .kind != "Event") | "\(.kind) \(key)"
  else
    $own + map(select(isSkipped($accounts) and isNeededBy($own)))
    | map(select(file == $file))
    | (.[] | select(callsPods | not)), (.[] | select(callsPods))
    | portable($localVolumes)
    | withGuards($guards)
  end
