// What can go wrong between a converted project and its running Pods.
import { defineError } from '../../base/errors.ts'

export const namespaceTaken = defineError<{ readonly namespace: string; readonly labels: string }>({
  code: 'SHOAL_NAMESPACE_TAKEN',
  message: ({ namespace, labels }) => `the namespace ${namespace} is not this project's: it lacks the labels ${labels}`,
  remedy:
    'Give the project another name with --project-name. If the namespace was made for it, add the labels with `kubectl label namespace`.',
})

export const namespaceEnding = defineError<{ readonly namespace: string }>({
  code: 'SHOAL_NAMESPACE_ENDING',
  message: ({ namespace }) => `the namespace ${namespace} is being deleted`,
  remedy: 'Deploy again when it is gone. If it stays, `shoal why namespace/NAME` says what holds it.',
})

export const objectsTaken = defineError<{ readonly namespace: string; readonly objects: readonly string[] }>({
  code: 'SHOAL_OBJECTS_TAKEN',
  message: ({ namespace, objects }) =>
    `the project would overwrite what somebody else made in the namespace ${namespace}: ${objects.join(', ')}`,
  remedy: 'Delete these objects, or rename the service or volume in the project. Nothing was changed.',
})

export const objectRefused = defineError<{ readonly object: string; readonly reason: string }>({
  code: 'SHOAL_OBJECT_REFUSED',
  message: ({ object, reason }) => `the cluster refuses ${object}: ${reason}`,
  remedy: 'Change what it names in the project; `shoal deploy --dry-run` shows the objects.',
})

export const objectStays = defineError<{ readonly namespace: string; readonly object: string }>({
  code: 'SHOAL_OBJECT_STAYS',
  message: ({ namespace, object }) => `${object} in the namespace ${namespace} was deleted, and is still there`,
  remedy: '`shoal why namespace/NAME` says what holds it. Then run the command again.',
})

export const lockLost = defineError<{ readonly project: string }>({
  code: 'SHOAL_DEPLOY_OVERTAKEN',
  message: ({ project }) => `this command was silent for too long, and another one has taken over ${project}`,
  remedy:
    'The other one finishes the deployment or takes it back. Deploy again afterwards if yours is the version that should run.',
})

export const clusterSilent = defineError<{ readonly reason: string }>({
  code: 'SHOAL_DEPLOY_CUT_OFF',
  message: ({ reason }) => `the cluster does not answer any more, and goes on with what it was given: ${reason}`,
  remedy: 'Run the command again when it answers: that finishes the deployment, or takes it back.',
})

/** `aftermath` says what runs now. */
export const deployFailed = defineError<{ readonly reason: string; readonly aftermath: string }>({
  code: 'SHOAL_DEPLOY_FAILED',
  message: ({ reason, aftermath }) => `${reason}; ${aftermath}`,
  remedy:
    'Mend the cause and deploy again. With --no-rollback what fails stays there to be looked at; with --timeout it gets more time.',
})

export const deployInterrupted = defineError<{ readonly aftermath: string }>({
  code: 'SHOAL_DEPLOY_INTERRUPTED',
  message: ({ aftermath }) => `interrupted; ${aftermath}`,
  remedy: 'Run the command again when you want it done.',
  exitStatus: 130,
})

export const servicesUnwell = defineError<{ readonly services: readonly string[] }>({
  code: 'SHOAL_SERVICES_UNWELL',
  message: ({ services }) => `the project is deployed, but this does not run: ${services.join(', ')}`,
  remedy:
    'Nothing was taken back, since it did not run before either, or is not required. The lines above say why it fails.',
})

export const notDeployed = defineError<{ readonly project: string; readonly deployed: readonly string[] }>({
  code: 'SHOAL_NOT_DEPLOYED',
  message: ({ project, deployed }) =>
    `the cluster has no project ${project}${deployed.length === 0 ? '' : `; it has ${deployed.join(', ')}`}`,
  remedy: 'Name the project as `shoal deploy` did, and check that the kubeconfig leads to the right cluster.',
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
    `${host} would move from the Ingress ${namespace}/${from} to ${to}, without what may guard it: ${annotations.join(', ')}`,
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
    'Choose another host, or first take this one from the other project: `shoal undeploy`, or deploy that with --no-host. Nothing was changed.',
})

export const successorBlocked = defineError<{ readonly service: string; readonly reason: string }>({
  code: 'SHOAL_SUCCESSOR_BLOCKED',
  message: ({ service, reason }) => `nothing was stopped, because the new Pod of ${service} could not start: ${reason}`,
  remedy:
    'Remove the cause and try again: free disk space or memory, uncordon the node, raise the quota, or correct the image. To go on without this check, run `shoal stop SERVICE` first.',
})
