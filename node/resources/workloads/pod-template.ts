// Pod templates: Pods as they could be, kept for tools that make Pods from them. Nothing in the cluster reads them.
import { mapField, objectIn } from '../../objects/access.ts'
import { containerCells, labelsCell, name } from '../cells.ts'
import { defineKind } from '../kind.ts'
import { podSpecDefaults } from '../pod/defaults.ts'
import { validatePodTemplate } from '../pod/validate.ts'
import { podWarnings } from '../pod/warnings.ts'
import { isNewGeneration } from './workload.ts'

export const podTemplates = defineKind({
  key: '/v1/podtemplates',
  definition: 'io.k8s.api.core.v1.PodTemplate',
  hasGeneration: true,
  defaults: (object) => mapField(object, 'template', (template) => mapField(template, 'spec', podSpecDefaults)),
  validate: (errors, object) => validatePodTemplate(errors, objectIn(object, 'template'), 'template'),
  warnings: (object, old) => (isNewGeneration(object, old) ? podWarnings(objectIn(object, 'template'), 'template') : []),
  cells: (object) => [name(object), ...containerCells(objectIn(object, 'template', 'spec')), labelsCell(objectIn(object, 'template', 'metadata', 'labels'))],
})
