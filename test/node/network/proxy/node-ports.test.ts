// Node ports in a real kernel, for a Pod of another machine that arrives through the tunnel with its own address.
import { deepEqual } from 'node:assert/strict'
import type { Rule } from '../../../../node/network/proxy/model.ts'
import { elementsOf, wholeTable } from '../../../../node/network/proxy/rules.ts'
import { onOwnMachine } from '../../../support/network/own-machine.ts'

const node = '10.214.0.1'
const client = '10.244.2.2'
const remoteEndpoint = '10.244.2.3'
const localEndpoint = '10.244.1.2'

const rule = (port: number, address: string, inside?: true): Rule => ({
  frontend: { address: 'node', protocol: 'tcp', port, inside },
  backends: [{ address, port: 80 }],
  stickySeconds: undefined,
})

const table = wholeTable(
  { family: 'IPv4', podCidr: '10.244.1.0/24', clusterCidr: '10.244.0.0/16', outside: 'eth0' },
  elementsOf([rule(30080, remoteEndpoint), rule(30081, localEndpoint), rule(30081, remoteEndpoint, true)]),
)

const script = `
echo 1 > /proc/sys/net/ipv4/ip_forward
there() { nsenter --net=/run/netns/$1 "\${@:2}"; }
ip netns add remote
ip netns add local
ip link add shoal.wg up type veth peer name eth0 netns remote
ip link add pod up master shoal0 type veth peer name eth0 netns local
ip addr add ${node}/32 dev shoal.wg
ip route add 10.244.2.0/24 dev shoal.wg
there remote ip addr add ${client}/24 dev eth0
there remote ip addr add ${remoteEndpoint}/24 dev eth0
there local ip addr add ${localEndpoint}/24 dev eth0
for name in remote local; do
  there $name ip link set eth0 up
  there $name ip route add default via ${node} dev eth0 onlink
  nsenter --net=/run/netns/$name socat TCP-LISTEN:80,fork SYSTEM:"echo $name "'$SOCAT_PEERADDR' &> /dev/null &
done
nft -f - <<'NFT'
${table}
NFT
for port in 30080 30081; do
  there remote socat -u TCP:${node}:$port,bind=${client},connect-timeout=2,retry=15 -
done
`

describe('network / proxy / node ports', () => {
  it("masquerades another machine's Pod only if the endpoint is elsewhere, and applies the traffic policy to it", () => {
    const answers = onOwnMachine(`answer(sh(${JSON.stringify(script)}).split('\\n'))`)
    deepEqual(answers, [`remote ${node}`, `local ${client}`])
  }).timeout(60_000)
})
