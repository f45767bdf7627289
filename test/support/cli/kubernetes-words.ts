// Finds the words of Kubernetes that somebody who deploys a compose file should not have to read.

/** Commands, flags and placeholders, which the user types. */
const typed =
  /`[^`]*`|--[\w-]+|\b(namespace|pvc)\/\S+|kubectl .*|NAMESPACE\/CLAIM|<namespace>\/<claim>|project or namespace/g

/** Where a text speaks of Pods, claims or namespaces. */
export const kubernetesWords = (text: string): readonly string[] =>
  text.replaceAll(typed, '').match(/\b(pods?|claims?|namespaces?|PersistentVolumeClaims?)\b/gi) ?? []
