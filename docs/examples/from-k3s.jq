# Sorts an export of a k3s cluster into the files of docs/from-k3s.md, and removes what only that cluster could use.
# It does not judge what Shoal supports: the API server does that in the dry run.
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
| if $file == "volumes.txt" then
    $localVolumes[] | select(.status.phase == "Bound").spec
    | select("\(.claimRef.namespace)/\(.claimRef.name)" | among($own[] | select(isClaim) | key))
    | "\(.claimRef.namespace) \(.claimRef.name) \(.local.path // .hostPath.path)"
  elif $file == "skipped.txt" then
    .[] | select(isSkipped($accounts) and (isNeededBy($own) | not) and .kind != "Event") | "\(.kind) \(key)"
  else
    $own + map(select(isSkipped($accounts) and isNeededBy($own)))
    | map(select(file == $file))
    | (.[] | select(callsPods | not)), (.[] | select(callsPods))
    | portable($localVolumes)
  end
