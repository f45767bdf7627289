// What can go wrong between a converted project and its running Pods.
import { defineError } from '../../base/errors.ts'
import { inProjectTerms } from '../project-words.ts'

export const namespaceTaken = defineError<{ readonly namespace: string; readonly labels: string }>({
  code: 'SHOAL_NAMESPACE_TAKEN',
  message: ({ namespace, labels }) =>
    `the namespace ${namespace} does not belong to this project: it lacks the labels ${labels}`,
  remedy:
    'Rename the project with --project-name. If the namespace is meant for it, add the labels with `kubectl label namespace`.',
})

/** A deployment would give a clone the hosts and host folders of production. */
export const namespaceIsolated = defineError<{ readonly namespace: string }>({
  code: 'SHOAL_NAMESPACE_ISOLATED',
  message: ({ namespace }) => `the project ${namespace} is an isolated clone from \`shoal restore --as\``,
  remedy: 'Choose another name with --project-name, or delete the clone with `shoal undeploy NAME --volumes`.',
})

export const sidecarsUnsupported = defineError<{ readonly services: readonly string[] }>({
  code: 'SHOAL_SIDECARS_UNSUPPORTED',
  message: ({ services }) => `some nodes cannot keep ${services.join(', ')} in the network of another service`,
  remedy: 'Upgrade all nodes with `shoal upgrade`, and deploy again. Nothing was changed.',
})

export const namespaceEnding = defineError<{ readonly namespace: string }>({
  code: 'SHOAL_NAMESPACE_ENDING',
  message: ({ namespace }) => `the project ${namespace} is being deleted`,
  remedy: 'Deploy again when it is gone. `shoal why namespace/NAME` shows what blocks the deletion.',
})

export const objectsTaken = defineError<{ readonly namespace: string; readonly objects: readonly string[] }>({
  code: 'SHOAL_OBJECTS_TAKEN',
  message: ({ namespace, objects }) =>
    `${namespace} would overwrite objects that it does not own: ${objects.join(', ')}`,
  remedy: 'Delete these objects, or rename the service or volume in the project. Nothing was changed.',
})

export const objectRefused = defineError<{ readonly object: string; readonly reason: string }>({
  code: 'SHOAL_OBJECT_REFUSED',
  message: ({ object, reason }) => `the cluster rejected ${object}: ${reason}`,
  remedy: 'Correct the project and deploy again. `shoal deploy --dry-run` shows the generated objects.',
})

export const objectStays = defineError<{ readonly namespace: string; readonly object: string }>({
  code: 'SHOAL_OBJECT_STAYS',
  message: ({ namespace, object }) => `${object} in the project ${namespace} is still being deleted`,
  remedy: 'Run the command again when it is gone. `shoal why namespace/NAME` shows what blocks the deletion.',
})

export const lockLost = defineError<{ readonly project: string }>({
  code: 'SHOAL_DEPLOY_OVERTAKEN',
  message: ({ project }) => `this command's lock expired, and another one has taken over ${project}`,
  remedy: 'The other command finishes the deployment or rolls it back. To run your version, deploy again afterwards.',
})

export const clusterSilent = defineError<{ readonly reason: string }>({
  code: 'SHOAL_DEPLOY_CUT_OFF',
  message: ({ reason }) => `the cluster stopped responding; the changes made so far remain in effect: ${reason}`,
  remedy: 'When the cluster responds, run the command again to finish the deployment or roll it back.',
})

/** `aftermath` says what runs now. */
export const deployFailed = defineError<{ readonly reason: string; readonly aftermath: string }>({
  code: 'SHOAL_DEPLOY_FAILED',
  message: ({ reason, aftermath }) => `${reason}; ${aftermath}`,
  remedy:
    'Fix the cause and deploy again. Use --no-rollback to keep the failed version for inspection, or --timeout to wait longer.',
})

export const deployInterrupted = defineError<{ readonly aftermath: string }>({
  code: 'SHOAL_DEPLOY_INTERRUPTED',
  message: ({ aftermath }) => `interrupted; ${aftermath}`,
  remedy: 'To finish, run the command again.',
  exitStatus: 130,
})

export const servicesUnwell = defineError<{ readonly services: readonly string[] }>({
  code: 'SHOAL_SERVICES_UNWELL',
  message: ({ services }) => `the project is deployed, but these services are not running: ${services.join(', ')}`,
  remedy:
    'See the output above for the cause. Nothing was rolled back, because these services were already failing or are optional.',
})

export const notDeployed = defineError<{ readonly project: string; readonly deployed: readonly string[] }>({
  code: 'SHOAL_NOT_DEPLOYED',
  message: ({ project, deployed }) =>
    `the cluster has no project ${project}${deployed.length === 0 ? '' : `; it has ${deployed.join(', ')}`}`,
  remedy: "Check the project's name, and that the kubeconfig selects the right cluster.",
})

export const hostMoves = defineError<{
  readonly host: string
  readonly namespace: string
  readonly from: string
  readonly to: string
  readonly annotations: readonly string[]
}>({
  code: 'SHOAL_HOST_MOVES',
  message: ({ host, namespace, from, to, annotations }) =>
    `${host} would move from the Ingress ${namespace}/${from} to ${to}, and lose annotations that may protect it: ${annotations.join(', ')}`,
  remedy:
    'Deploy the new service under another host first, and give its Ingress these annotations. Or remove them from the old one.',
})

export const filesTaken = defineError<{ readonly service: string; readonly other: string; readonly namespace: string }>(
  {
    code: 'SHOAL_FILES_TAKEN',
    message: ({ service, other, namespace }) =>
      `${service} would run on the same files as ${other} of ${namespace}, and two servers can destroy them`,
    remedy:
      'After renaming a service, remove the old one from the file and deploy the whole project. Otherwise give each its own folder or volume. Nothing was changed.',
  },
)

export const folderStillUsed = defineError<{ readonly folder: string; readonly services: readonly string[] }>({
  code: 'SHOAL_FOLDER_STILL_USED',
  message: ({ folder, services }) =>
    `${folder} cannot become a volume while these services keep using it: ${services.join(', ')}`,
  remedy: 'Deploy the whole project, with the profiles of these services. Nothing was changed.',
})

export const hostTaken = defineError<{ readonly text: string }>({
  code: 'SHOAL_HOST_TAKEN',
  message: ({ text }) => `the project would get no requests. ${text}`,
  remedy:
    'Choose another host, or release this one first: run `shoal undeploy` for the other project, or deploy it with --no-host. Nothing was changed.',
})

export const successorBlocked = defineError<{ readonly service: string; readonly reason: string }>({
  code: 'SHOAL_SUCCESSOR_BLOCKED',
  message: ({ service, reason }) =>
    `nothing was stopped, because the new container of ${service} could not start: ${inProjectTerms(reason)}`,
  remedy:
    'Fix the cause and try again: free disk space or memory, uncordon the node, raise the quota, or correct the image. To skip this check, run `shoal stop SERVICE` first.',
  remedyFor: ({ reason }) =>
    /has no device (at|named) /.test(reason)
      ? 'Correct the path in `devices`, or attach the device to the node, and try again.'
      : undefined,
})
