// The flags that select a replica, a user or a part of a log. The kubelet notes what it is asked for.
import { pods } from '../../../../node/client/resource-types.ts'
import type { NodeBench } from '../benches/node.ts'
import type { FlagRow, FlagTable } from '../flag-table.ts'
import { reachesContainer } from '../table/access.ts'

let projects = 0

/** The service has the replicas `web` and `web-2`. The effect is a request that matches. */
const asking = (line: string, flag: string, effect: string, request: RegExp): FlagRow<NodeBench> => ({
  command: line.split(' ')[0] ?? '',
  args: line.replace(/^\S+/, '-p $PROJECT'),
  unless: [flag],
  effect,
  arrange: async (node) => {
    const project = `shop${++projects}`
    node.users.variables.set('$PROJECT', project)
    await reachesContainer(project, '')(node)
    const api = node.client.resource(pods)
    const { metadata, spec, status } = await api.get('web', project)
    await api.create({ metadata: { name: 'web-2', namespace: project, labels: metadata.labels }, spec })
    await api.patch('web-2', project, { status }, { subresource: 'status' })
    return node.reachesKubelet(request)
  },
})

const lacking = (text: string): RegExp => new RegExp(`^(?!.*(${text}))`)
const first = /\/shop\d+\/web(\/|\?|$)/

const accessLog = (flag: string, parameter: string): FlagRow<NodeBench> => ({
  command: 'access-log',
  unless: [flag],
  effect: 'asks for all requests',
  arrange: (node) => node.reachesKubelet(lacking(parameter)),
})

/** See flag-table.ts. */
export const flagTable: FlagTable = {
  onNode: [
    asking('exec --no-interactive web env', '--index=2', 'enters the first replica', first),
    asking('exec --no-interactive web env', '--user=nobody', "runs as the image's user", lacking('nobody')),
    asking('cp web:/data copy', '--index=2', 'copies from the first replica', first),
    asking('port-forward web :80', '--index=2', 'connects to the first replica', first),
    asking('logs web', '--index=2', 'reads the first replica', first),
    asking('logs web', '--tail=7', 'reads all lines', lacking('tailLines=7')),
    asking('logs web', '--lines=7', 'reads all lines', lacking('tailLines=7')),
    asking('logs web', '--since=1h', 'reads old lines', lacking('since')),
    asking('logs web --since=2h', '--until=1h', 'reads recent lines', /^(?!.*until).*shoal/),
    accessLog('--namespace=shop', 'namespace=shop'),
    accessLog('--since=1h', 'sinceMs=[1-9]'),
    accessLog('--until=1h', 'untilMs=\\d{13}(&|$)'),
    accessLog('--tail=7', 'tail=7'),
  ],
}
