// The CronJob of a service with `x-shoal.schedule`.
import type { CronJobSpec, JobSpec } from '../../objects/generated/batch-v1.ts'
import type { Schedule, Service } from '../compose/types.ts'
import type { Converting } from './converting.ts'

/** Runs never overlap: two backups or imports at once would write the same files. */
export function cronJobSpec(
  service: Service,
  { cron, timeZone }: Schedule,
  job: JobSpec,
  { project, findings }: Converting,
): CronJobSpec {
  for (const other of project.services) {
    const isWaiting = other.dependsOn.some(
      (each) => each.service === service.name && each.condition !== 'service_started',
    )
    if (isWaiting)
      findings.refuse(other.at('depends_on'), `cannot wait for ${service.name}, which runs only on its schedule`)
  }
  return { schedule: cron, timeZone, concurrencyPolicy: 'Forbid', jobTemplate: { spec: job } }
}
