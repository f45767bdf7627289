// The parts of the proxy's IPv4 table that lead from 127.0.0.1 into Pods; loopback.ts says why. Pure text.

/** The source address while a packet is routed, until it is masqueraded. It is the dummy address of RFC 7600. */
const dummy = '192.0.0.8'
const loopback = '127.0.0.0/8'

/** A transaction that a kernel takes only if it lets rules rewrite addresses. */
export const trialTable = `table ip shoal_trial { chain trial { ip saddr set ${dummy}; }; }`

/** Text for three places in the table. */
export interface LoopbackRules {
  readonly chains: string
  /** The first rules of the chain that translates the machine's own connections. */
  readonly output: string
  /** The first rule of the chain that masquerades. */
  readonly postrouting: string
}

/** Where the kernel takes no such rules. */
export const noLoopbackRules: LoopbackRules = { chains: '', output: '', postrouting: '' }

/**
 * Node ports answer at 127.0.0.1 alone: systemd-resolved has 127.0.0.53, whoever publishes port 53. Only the first
 * packet of a connection passes `output`, so `leave_loopback` rewrites the others.
 */
export const loopbackRules: LoopbackRules = {
  chains: `  chain dispatch_loopback {
    ip daddr . meta l4proto . th dport vmap @services
    ip daddr != 127.0.0.1 return
    meta l4proto . th dport @loopback_programs return
    meta l4proto . th dport vmap @inside_node_ports
    meta l4proto . th dport vmap @node_ports
  }
  chain leave_loopback {
    type filter hook output priority mangle;
    ip saddr ${loopback} ct direction original ct status & (snat | dnat) == snat | dnat ip saddr set ${dummy}
  }
  chain route_answer {
    type filter hook prerouting priority -99;
    ip daddr ${loopback} iifname != "lo" ct direction reply ct status snat ip daddr set ct reply ip daddr
  }
  chain deliver_answer {
    type filter hook input priority 101;
    ct original ip saddr ${loopback} ct direction reply ct status snat ip daddr set ct original ip saddr
  }
`,
  output: `ip saddr ${loopback} meta l4proto { tcp, udp, sctp } ip saddr set ${dummy} jump dispatch_loopback
    ip saddr ${dummy} ip saddr set ct original ip saddr
    `,
  postrouting: `    ip saddr ${dummy} ct status dnat masquerade\n`,
}
