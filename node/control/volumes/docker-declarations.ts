// Declares the routes by which `shoal deploy` finds the data of a project under Docker. They are part of
// `controlRoutes`.
import type { FolderMeasure, NodeSurvey } from '../../objects/docker/survey.ts'
import { text } from '../fields.ts'
import { route, value } from '../route.ts'

/** Only for administrators: whoever deploys a project chooses its name and the names of its volumes. */
export const dockerRoutes = {
  dockerSurvey: route('GET', '/docker/survey', {
    access: 'administrator',
    scope: 'cluster',
    query: { project: text },
    answer: value<readonly NodeSurvey[]>(),
  }),
  dockerFolder: route('GET', '/docker/folder', {
    access: 'administrator',
    scope: 'cluster',
    query: { node: text, folder: text },
    answer: value<{ readonly measure?: FolderMeasure | undefined }>(),
  }),
}
