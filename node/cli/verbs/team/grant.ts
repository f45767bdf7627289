// The verb that lists and changes what a confined project may use beyond its namespace.
import { clusterFlags } from '../../remote/flags.ts'
import { defineVerb } from '../../verb.ts'
import { connected } from './run.ts'

/** `shoal grant`. */
export const grantVerb = defineVerb({
  usage: 'grant <project> [grants...]',
  summary: 'let a confined project use host folders, devices or ports, or list its grants',
  changes: true,
  flags: [
    ['--revoke', 'remove these grants'],
    ['--confine', 'confine the project to what it uses now, unless it is already, and fix its present `allow`'],
    ...clusterFlags,
  ],
  examples: [
    'shoal grant shop',
    'shoal grant shop folder=/srv/media:ro port=8080 device=nvidia.com/gpu',
    'shoal grant shop allow=5432=192.0.2.0/24 allow=shop.example.org/=all',
    'shoal grant shop --revoke privileged',
  ],
  run: connected(async ({ context, connection, args, flags }) =>
    (await import('../../team/grants.ts')).runGrant(context, connection.client, args, flags),
  ),
})
