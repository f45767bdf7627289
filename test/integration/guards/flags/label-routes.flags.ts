// `shoal deploy --routes`, and the cases in which the hosts of labels are not served without it.
import { ingresses } from '../../../../node/client/resource-types.ts'
import { allowlistAnnotation } from '../../../../node/objects/services/allowed-clients.ts'
import type { FlagTable } from '../flag-table.ts'
import { compose } from '../table/projects.ts'

/** See flag-table.ts. */
export const flagTable: FlagTable = {
  onProject: [
    {
      command: 'deploy',
      args: '--yes',
      unless: ['--routes=none', '--routes=site', '--routes=192.0.2.0/24'],
      rearranges: true,
      effect: 'serves the host of a label to everyone',
      arrange: (bench) => {
        const { client, namespace } = bench.project
        const labels = [`traefik.http.routers.web.rule=Host("${namespace}.labels.test")`]
        compose(bench, { web: { image: 'one', expose: [80], labels } })
        return async () => {
          const { items } = await client.resource(ingresses).list({ namespace })
          return items.some(({ metadata }) => metadata.annotations?.[allowlistAnnotation] === undefined)
        }
      },
    },
  ],
}
