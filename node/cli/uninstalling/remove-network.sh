#!/bin/sh
# Removes what a stopped daemon has left in the machine's network: its rules in other programs' firewalls, its routes,
# addresses and devices, and its nftables tables. The cluster's ranges are read from those tables, which go last, so it
# needs no daemon and may be repeated.
set -eu

own_rules=$(for family in ip ip6; do nft --terse list table $family shoal 2> /dev/null || true; done)
pod_ranges=$(echo "$own_rules" | sed -nE 's/.* daddr != (\S+) oifname .* masquerade$/\1/p')
dns_addresses=$(echo "$own_rules" | sed -nE 's/.* daddr (\S+) .*dport != (53|7453) .*/\1/p')
# The tunnel's ranges have such routes (`refusalMetric`). A default route with that metric is somebody else's.
guarded_ranges=$(for family in -4 -6; do ip $family route show type unreachable metric 4096; done | awk '$2 ~ "/" { print $2 }')

# Regular expressions.
any_pod_range=$(echo "${pod_ranges:-none}" | paste -sd '|')
any_device='shoal(0|\.wg|\*|\+)'
any_ct_match='( ct status dnat( ct original .*daddr != \S+)?| ct state (established,related|related,established))?'
any_ctstate='( -m conntrack --ctstate (RELATED,ESTABLISHED|DNAT( ! --ctorigdst \S+)?))?'

close_nftables() {
  nft --terse --handle list ruleset |
    grep -E "^table |^\schain |^\s+(ip6? [sd]addr ($any_pod_range)$any_ct_match|.*iifname \"$any_device\".*) counter packets [0-9]+ bytes [0-9]+ accept # handle" |
    awk '$1 == "table" { table = $2 " " $3; next }
         $1 == "chain" { chain = $2; next }
         { print "delete rule", table, chain, "handle", $NF }' |
    nft -f -
}

# $1 is the program. Not every nft can print the matches that iptables has written.
close_iptables() {
  command -v "$1" > /dev/null || return 0
  "$1" -w -S 2> /dev/null |
    grep -E "^-A (FORWARD -[sd] ($any_pod_range)$any_ctstate|(INPUT|FORWARD) [^!]*-i $any_device( .*)?) -j ACCEPT\$" |
    sed 's/^-A/-D/' | xargs -r -L 1 "$1" -w
}

close_firewalld() {
  firewall-cmd --state > /dev/null 2>&1 || return 0
  if firewall-cmd --quiet --zone=trusted --query-interface=shoal.in; then
    firewall-cmd --quiet --zone=trusted --remove-interface=shoal.in
  fi
  for range in $pod_ranges $guarded_ranges; do
    firewall-cmd --quiet --zone=trusted --query-source="$range" || continue
    firewall-cmd --quiet --zone=trusted --remove-source="$range"
  done
}

remove_routes() {
  for family in -4 -6; do
    ip $family rule show 2> /dev/null | sed -nE 's/^90:\s+from all (to \S+ lookup main suppress_prefixlength 0).*/\1/p' |
      xargs -r -L 1 ip $family rule del priority 90
    ip $family rule show 2> /dev/null | sed -nE 's/ \[detached\]//; s/^89:\s+(.* (lookup 7449|iif shoal\.in blackhole)).*/\1/p' |
      xargs -r -L 1 ip $family rule del priority 89
    ip $family rule show 2> /dev/null | sed -nE 's/^(3270[01]):.* iif shoal0 .*/\1/p' |
      xargs -r -L 1 ip $family rule del iif shoal0 priority
  done
  for range in $guarded_ranges; do ip route del unreachable "$range" metric 4096; done
  for address in $dns_addresses; do ip address flush dev lo to "$address"; done
}

remove_devices() {
  ip -o link show master shoal0 2> /dev/null | sed -nE 's/.* link-netns (cni-[0-9a-f-]+).*/\1/p' | xargs -r -n 1 ip netns delete
  for device in shoal0 shoal.in shoal.vx shoal.wg; do
    if ip link show $device > /dev/null 2>&1; then ip link delete $device; fi
  done
}

close_nftables
# Asking iptables where nobody uses it would create its tables.
for family in ip ip6; do
  if nft list tables | grep -qx "table $family filter"; then close_iptables ${family}tables-nft; fi
  if grep -qsx filter /proc/net/${family}_tables_names; then close_iptables ${family}tables-legacy; fi
done
close_firewalld
remove_routes
remove_devices
nft list tables | sed -nE 's/^table \S+ shoal(_\w+)?$/delete &/p' | nft -f -
