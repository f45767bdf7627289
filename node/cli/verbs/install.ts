// The verbs that bring Shoal to real machines: install puts this copy in place, bundle makes an archive that can do so without
// a network, or a Debian package, and use-proxy says how the machine reaches the outside.
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { dnsServerPort } from '../../objects/services/fixed-addresses.ts'
import { requireDnsPort } from '../../platform/kernel/dns-port.ts'
import { surveyLxc } from '../../programs/lxc.ts'
import { lxcLines } from '../../programs/model/lxc.ts'
import { badArgument } from '../errors.ts'
import { makeBundle, peerPackages } from '../installing/bundle.ts'
import { makeDebianPackage } from '../installing/debian-package.ts'
import { install, installByDpkg, restartRuntime, takeSurroundings } from '../installing/install.ts'
import { takeAuthorities, takeProxy } from '../installing/proxy.ts'
import { lineProgress } from '../progress.ts'
import { type CliContext, defineVerb } from '../verb.ts'

const projectOf = (context: CliContext): string => join(dirname(context.main), '..')

const pluginFolders = ['/usr/lib/cni', '/opt/cni/bin'] as const

const caFlag = ['--ca <file>', "your company's CA certificate, if this machine does not trust it yet"] as const


function rootOf(verb: string, root = '/'): string {
  if (root === '/' && process.getuid?.() !== 0) throw badArgument.make({ argument: verb, expected: 'root, or another folder with --root' })
  return root
}

export const installVerb = defineVerb({
  usage: 'install',
  summary: 'install Shoal in /opt/shoal, with its own container runtime and systemd units (needs root)',
  flags: [
    ['--root <folder>', 'install into this folder and start nothing, to build a machine image'],
    ['--deb', 'build a Debian package and install it with dpkg; use this if Shoal was installed as a package'],
    caFlag,
  ],
  examples: ['./shoal install', './shoal install --root /mnt/image'],
  run: async (context, _args, flags) => {
    const root = rootOf('install', flags.root)
    if (root === '/') await requireDnsPort(dnsServerPort)
    // First, since what is lacking may be why a later step fails.
    const container = root === '/' ? await surveyLxc() : undefined
    for (const line of container === undefined ? [] : lxcLines(container)) context.out(line)
    const progress = lineProgress(context.out, () => performance.now())
    const cniPlugins = pluginFolders.find((folder) => existsSync(join(folder, 'bridge'))) ?? pluginFolders[0]
    const options = { project: projectOf(context), node: context.node, root, cniPlugins }
    // An image is for other machines than this shell's.
    takeSurroundings({ root, environment: root === '/' ? context.environment : {}, ca: flags.ca }, progress)
    if (flags.deb === true) {
      await installByDpkg(options, progress)
      return 0
    }
    const started = await install(options, progress)
    const next = ['Try next:', '  shoal init                # on the first machine, then: shoal token create', '  shoal join <invitation>   # on the others']
    const byHand = ['No systemd runs here. In its place, start:', '  containerd --config /etc/shoal/containerd.toml', '  SHOAL_CRI_ENDPOINT=/run/shoal-containerd/containerd.sock SHOAL_CNI_DIR=/var/lib/shoal/cni shoal daemon', '']
    for (const line of ['', ...(started || root !== '/' ? [] : byHand), ...next]) context.out(line)
    return 0
  },
})

export const useProxyVerb = defineVerb({
  usage: 'use-proxy',
  summary: "apply your shell's HTTP_PROXY, HTTPS_PROXY, NO_PROXY and CA certificates to this node (needs root)",
  flags: [caFlag, ['--root <folder>', 'apply the settings to the machine image in this folder']],
  examples: ['HTTPS_PROXY=http://proxy.example:3128 shoal use-proxy', 'shoal use-proxy --ca company.pem', 'HTTPS_PROXY= HTTP_PROXY= shoal use-proxy'],
  run: async (context, _args, flags) => {
    const sources = { root: rootOf('use-proxy', flags.root), environment: context.environment, asksMachine: true, ca: flags.ca }
    const notes = [...takeProxy(sources), ...takeAuthorities(sources)]
    if (notes.length > 0 && sources.root === '/') await restartRuntime()
    for (const note of notes) context.out(note)
    if (notes.length === 0) context.out('nothing changes: neither the shell nor /etc/environment names a proxy or a new authority')
    return 0
  },
})

export const bundleVerb = defineVerb({
  usage: 'bundle <archive>',
  summary: 'create an archive for offline installation; unpack it on the machine and run `shoal/shoal install`',
  flags: [
    ['--no-packages', 'omit Debian packages and images, if the machines already have containerd, nftables and the other dependencies'],
    ['--deb', 'create a Debian package instead; `apt install ./shoal.deb` also installs its dependencies'],
  ],
  examples: ['./shoal bundle shoal.tar.gz', './shoal bundle --deb shoal.deb'],
  run: async (context, [archive], flags) => {
    const progress = lineProgress(context.out, () => performance.now())
    if (flags.deb === true) await makeDebianPackage({ project: projectOf(context), node: context.node, archive, now: new Date() }, progress)
    else await makeBundle({ project: projectOf(context), node: context.node, archive, packages: flags.packages === false ? [] : peerPackages }, progress)
    return 0
  },
})
