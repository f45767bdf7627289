// `shoal add` against Debian's sshd and sudo, where it is not easy: what it refuses, how it goes on after a failure,
// how it finds the cluster, and machines behind NAT. Each test goes on with the machines that those before it have
// left.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import type { CommandResult } from '../../support/clusters/cluster.ts'
import { type SshMachine, SshMachines, sudoPassword } from '../../support/clusters/ssh-machines.ts'

function succeeded({ status, stdout, stderr }: CommandResult): string {
  equal(status, 0, stdout + stderr)
  return stdout
}

function refused({ status, stdout, stderr }: CommandResult, why: RegExp): void {
  equal(status, 1, stdout + stderr)
  match(stdout + stderr, why)
}

const untouched = async (machine: SshMachine): Promise<void> =>
  equal(await machine.sh('find /opt /var/cache /var/lib -name "*shoal*"'), '')

describe('e2e / adding / cases', function () {
  this.timeout(900_000)
  const lab = new SshMachines()
  let laptop: SshMachine
  let alpha: SshMachine
  let beta: SshMachine
  let gamma: SshMachine
  let cloud: SshMachine

  before(async () => {
    laptop = await lab.start()
    ;[alpha, beta, gamma, cloud] = await Promise.all([
      lab.machine('alpha'),
      lab.machine('beta'),
      lab.machine('Alpha'),
      lab.machine('cloud'),
    ])
    // Options for logging in by hand, which must not get in the way.
    await laptop.sh(
      `printf 'Host alpha\\n HostName ${alpha.address}\\n User free\\n RequestTTY force\\n RemoteCommand bash\\n' > ~/.ssh/config`,
    )
  })
  after(() => lab.end())

  it('changes no machine if one cannot be reached, or its user cannot become root', async () => {
    refused(await lab.add('alpha', `ssh://root@${beta.address}:23`), /Connection refused[^]*SHOAL_SSH_FAILED/)
    refused(await lab.add('alpha', `asked@${beta.address}`), /there is no terminal[^]*SHOAL_ADD_NEEDS_ROOT/)
    refused(await lab.addOnTerminal(['a', 'b', 'c'], 'alpha', `asked@${beta.address}`), /rejected 3 passwords/)
    await beta.sh('echo plain:plain | chpasswd')
    refused(await lab.addOnTerminal(['plain'], 'alpha', `plain@${beta.address}`), /not in the sudoers file/)
    await untouched(alpha)
  })

  it("shows the machine's advice where root may not log in, or a password has expired", async () => {
    await gamma.sh(`sed -i.before 's/^/command="echo Use the account free.; exit 142" /' /etc/ssh/authorized`)
    refused(await lab.add(`root@${gamma.address}`), /Use the account free\.[^]*SHOAL_LOGIN_RUNS_NO_COMMANDS/)
    await gamma.sh('mv /etc/ssh/authorized.before /etc/ssh/authorized && chage --lastday 0 asked')
    refused(await lab.add(`asked@${gamma.address}`), /Your password has expired[^]*SHOAL_LOGIN_RUNS_NO_COMMANDS/)
  })

  it('does not trust a host key that the user does not know', async () => {
    await laptop.sh('mv ~/.ssh/known_hosts ~/known')
    refused(await lab.add('alpha'), /Host key verification failed/)
    await laptop.sh('mv ~/known ~/.ssh/known_hosts')
  })

  it('refuses a processor without Node, one that it cannot get Node for, and a machine that is named twice', async () => {
    const pretend = (architecture: string): Promise<string> =>
      beta.sh(`printf '#!/bin/sh\\necho ${architecture}\\n' > /usr/local/bin/dpkg; chmod +x /usr/local/bin/dpkg`)
    await pretend('armhf')
    refused(await lab.add('alpha', `root@${beta.address}`), /its architecture is armhf[^]*SHOAL_MACHINE_UNFIT/)
    await pretend(process.arch === 'arm64' ? 'amd64' : 'arm64')
    await laptop.sh('echo offline=true > ~/.npmrc')
    refused(await lab.add('alpha', `root@${beta.address}`), /SHOAL_NO_PACKAGES_FOR_PROCESSOR/)
    await beta.sh('rm /usr/local/bin/dpkg')
    match((await lab.add('alpha', `root@${alpha.address}`)).stderr, /these are the same machine/)
    await Promise.all([untouched(alpha), untouched(beta)])
  })

  it('after a failure goes on where it stopped, and then has nothing to do', async () => {
    const hosts = ['alpha', `asked@${beta.address}`]
    await alpha.sh(': > /run/broken')
    refused(
      await lab.addOnTerminal(['wrong', sudoPassword], ...hosts),
      /alpha: could not install Shoal[^]*Job for shoal.service failed[^]*SHOAL_ADD_UNFINISHED/,
    )
    await alpha.sh('rm /run/broken')
    const second = succeeded(await lab.addOnTerminal([sudoPassword], ...hosts))
    match(second, /alpha: installing/)
    doesNotMatch(second, /packing|copying|asked@\S+ installing/)
    deepEqual(await lab.nodes(2), ['alpha', 'beta'])
    const third = succeeded(await lab.add('alpha', `root@${beta.address}`))
    doesNotMatch(third, /packing|copying|installing|joining/)
    for (const machine of [alpha, beta]) equal(await machine.sh('cat /run/starts; ls /var/cache'), 'started')
    equal(await laptop.sh('pgrep --exact ssh --runstates R,S || true'), '')
  })

  it('adds a guest through a peer, by a jump host, under a name that is free', async () => {
    await laptop.sh(
      `printf 'Host gamma\\n HostName ${gamma.address}\\n ProxyJump root@${beta.address}\\n' >> ~/.ssh/config`,
    )
    match(succeeded(await lab.add('gamma', '--guest', '--via', 'alpha')), /has joined as the guest alpha-2/)
    match(await alpha.sh('shoal status'), /^alpha-2 +guest/m)
    equal(await alpha.sh('shoal token list --json'), '[]')
    refused(await lab.add('gamma', `root@${cloud.address}`), /gamma is a guest[^]*SHOAL_NOBODY_INVITES/)
  })

  it('takes the cluster of the machine on which it runs', async () => {
    const delta = await lab.machine('delta')
    await beta.sh(
      `mkdir -p ~/.ssh && cd ~/.ssh && echo '${await laptop.sh('cat ~/.ssh/known_hosts')}' > known_hosts && ssh-keygen -q -N '' -t ed25519 -f id_ed25519`,
    )
    await delta.sh(`echo '${await beta.sh('cat ~/.ssh/id_ed25519.pub')}' >> /etc/ssh/authorized`)
    match(
      await beta.sh(`shoal add --no-kubeconfig ${delta.address} && test ! -e ~/.kube`),
      /this machine: [^]*has joined as delta/,
    )
    deepEqual(await lab.nodes(4), ['alpha', 'alpha-2', 'beta', 'delta'])
  })

  it('starts a daemon anew that has joined and failed to come up', async () => {
    const busy = await lab.machine('busy')
    // The port of the API is taken until the daemon is started a second time.
    await busy.sh(`: > /run/starts
      (socat TCP-LISTEN:6443,fork /dev/null & until [ "$(wc -l < /run/starts)" = 2 ]; do sleep 0.1; done; kill $!) > /dev/null 2>&1 &`)
    match(succeeded(await lab.add('alpha', `root@${busy.address}`)), /has joined as busy/)
    equal(await busy.sh('wc -l < /run/starts; shoal state'), '2\nmember')
  })

  it('gives a machine behind a 1:1 NAT its public address, and the kubeconfig leads there', async () => {
    const outside = '203.0.113.7'
    await laptop.sh(`ip route add ${outside} dev lan && nft '
      table ip cloud {
        chain translate { type nat hook output priority -100; ip daddr ${outside} dnat to ${cloud.address}; }
        chain hide { type filter hook output priority 0; ct original ip daddr ${cloud.address} drop; }
      }'`)
    succeeded(await lab.add(`root@${outside}`))
    equal(await cloud.sh('grep ^SHOAL /etc/default/shoal'), `SHOAL_ADDRESS=${outside}`)
    deepEqual(await lab.nodes(1), ['cloud'])
    refused(await lab.add('alpha', `root@${outside}`), /SHOAL_DIFFERENT_CLUSTERS/)
  })

  it('leads the kubeconfig to a name that the certificate lacks, if only that is in reach', async () => {
    const gateway = '192.168.78.1'
    await laptop.sh(`echo '${gateway} gateway.test' >> /etc/hosts && ip route add ${gateway} dev lan && nft '
      add rule ip cloud translate ip daddr ${gateway} dnat to ${alpha.address}
      add rule ip cloud hide ct original ip daddr ${alpha.address} drop'`)
    match(succeeded(await lab.add('root@gateway.test')), /with the server https:\/\/gateway\.test:6443\n/)
    equal((await lab.nodes(5)).length, 5)
  })

  it('joins the cluster of the kubeconfig if the user agrees, once cloud-init has ended', async () => {
    const late = await lab.machine('late')
    await late.sh(`mkdir /run/cloud-init && cd /run/cloud-init && : > status.json
      (until pgrep --full --exact 'sleep 1'; do sleep 0.2; done; : > result.json) > /dev/null 2>&1 &`)
    const output = succeeded(await lab.addOnTerminal([''], `root@${late.address}`))
    match(output, /Join your cluster shoal-[^]*waiting for cloud-init[^]*has joined as late/)
    const context = /of the context (\S+)/.exec(output)?.[1] ?? ''
    match(succeeded(await lab.add('--context', context, `root@${late.address}`)), /is in the cluster already/)
  })

  it('does not take a peer whose daemon is stopped for a new machine', async () => {
    await beta.sh('systemctl stop shoal')
    refused(await lab.add(`root@${beta.address}`), /its daemon does not respond[^]*SHOAL_MACHINE_OCCUPIED/)
  })
})
