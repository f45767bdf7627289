// All jobs of the test runner, and the parts that name groups of them. CONTRIBUTING.md says which part runs when.
// packages.ts has the Debian packages of each job, and ci.ts the jobs of CI.
import { readdirSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { inCi } from './ci.ts'
import { firstReleasedCommit, kubernetes132Commit, secondReleasedCommit, whyUnavailable } from './commits.ts'
import type { Job } from './job.ts'
import { hasProgram, isRoot } from './machine.ts'

const needsRoot = (job: Job): Job => (isRoot ? job : { ...job, obstacle: 'needs root' })

/** Units make mounts and networks of their own: an ordinary user is root of a user namespace for them. */
const asRoot = isRoot ? '' : 'unshare --user --map-root-user --map-auto --mount'

/**
 * A cluster that root makes has routes, rules and forwarding in the network namespace of who made it. In one of its own
 * it disturbs no other cluster, and no packet leaves the machine. An ordinary user's cluster has one anyway.
 */
const inOwnNetwork = isRoot ? `unshare --net sh -c 'ip link set lo up && exec "$@"' sh` : ''

/**
 * Root's daemons have ten times the weight of other sessions (sched(7), autogroups). Peers that run inside a test get
 * the same, or the clusters beside them would keep them from their heartbeats.
 */
const asDaemons = isRoot ? '{ echo -10 > /proc/self/autogroup; } 2> /dev/null;' : ''

/** For jobs that download packages, and so make their clusters in the machine's own network namespace. */
const hostNetwork = 'host network'

/** A cluster waits most of its time: three fit on two cores. */
const clusterCores = 0.6

const types: Job = { name: 'types', command: 'npm run -s check', cores: 1 }
const shellcheck: Job = { name: 'shellcheck', command: 'npm run -s check:shell', cores: 1 }

/** Made once, ahead of the jobs that would make them at the same time. */
const images: Job = { name: 'images', command: 'node test/runner/images.ts', cores: 1, lock: hostNetwork }

/** The most that the unit tests use: beyond that, the longest files decide. */
const unitCores = Math.min(availableParallelism(), 4)
const withoutCluster = (name: string): Job => ({
  name,
  command: `${asRoot} test/runner/unit.sh ${name} ${unitCores + 1} $(id -u)`,
  cores: unitCores,
  after: [images.name],
})
/** unit-files.ts says which file belongs to which of these two. */
const unit = withoutCluster('unit')
const integration = withoutCluster('integration')

/** An integration test that `npm test` runs too, so that no change ignores a flag. It waits much of its time. */
const flags: Job = { name: 'flags', command: `${asRoot} mocha test/integration/guards/flags.test.ts`, cores: 0.6 }

const sim: Job = { name: 'sim', command: 'mocha test/sim/seeds.test.ts', cores: 0 }
const simSample: Job = { ...sim, name: 'sim-sample', command: `${sim.command} --fail-zero --fgrep 'seeds 1 to 30 '` }

const kubeletTest = 'test/integration/kubelet-containerd.test.ts'
const containerd: Job = {
  name: 'containerd',
  command: `${asRoot} mocha ${kubeletTest}`,
  cores: clusterCores,
  after: [images.name],
}
const containerd2: Job = {
  name: 'containerd-2',
  command: `newer=$(test/later-package.sh forky containerd) && PATH=$newer/usr/bin:$PATH ${asRoot} mocha ${kubeletTest} \
    test/node/kubelet/runtime/cri.test.ts test/node/kubelet/images/pulling.test.ts test/integration/uploaded-images.test.ts \
    test/node/containerd/repair.test.ts`,
  cores: clusterCores,
  after: [images.name],
}

/**
 * Peers in one process that have to wait for long, as for a server that falls silent. One test has 200 of them, and is
 * a job of its own.
 */
const onlyCrowd = "--fgrep 'join at once, and start at once'"
const waiting: Job = {
  name: 'waiting',
  command: `${asDaemons} ${asRoot} mocha --parallel --jobs 3 ${onlyCrowd} --invert 'test/node/**/*.long.test.ts'`,
  cores: 2 * clusterCores,
}
const crowd: Job = {
  name: 'crowd',
  command: `${asRoot} mocha ${onlyCrowd} test/node/peer/guests/attachment.long.test.ts`,
  cores: 2 * clusterCores,
}

const downloading = ['installed', 'packed', 'packaged-machines', 'reboot-turns.long', 'holders-upkeep.long']

/** The test files of a folder, without their ending. */
function testsIn(folder: string): readonly string[] {
  const files = readdirSync(join(import.meta.dirname, '../..', folder)).filter((file) => file.endsWith('.test.ts'))
  return files.map((file) => file.replace('.test.ts', ''))
}

/**
 * A job for each test file in a folder of test/e2e. Those named in `longest` come first, so that no long one runs alone
 * at the end.
 */
function clusterJobs(folder: string, longest: readonly string[]): readonly Job[] {
  const names = new Set([...longest, ...testsIn(folder)])
  return [...names].map((name) => {
    const job = { name: `e2e-${name}`, cores: clusterCores, after: [images.name] }
    const command = `mocha --timeout 400000 ${folder}/${name}.test.ts`
    return downloading.includes(name)
      ? { ...job, command, lock: hostNetwork }
      : { ...job, command: `${inOwnNetwork} ${command}` }
  })
}

/** These need two cores for themselves. */
const heavy = [
  'e2e-access', // scans all ports, and gives the daemons a second
  'e2e-all-nats', // eleven peers
  'e2e-installed',
  'e2e-holders-upkeep.long',
  'e2e-packaged-machines',
  'e2e-packed', // copy and pack all of node_modules
  'e2e-upgrade.long', // a daemon must restart within the lease of its unique Pod
  'e2e-upgrade',
  'e2e-bare-peers', // start peers from the sources, and write as fast as they can
  'e2e-uptime',
  'e2e-dns',
  'e2e-return',
  'e2e-alone',
  'e2e-story', // visitors wait for Pods, which get the processor after all daemons
]
const withCoresItNeeds = (job: Job): Job => (heavy.includes(job.name) ? { ...job, cores: 2 } : job)

const named = (jobs: readonly Job[], ...names: readonly string[]): readonly Job[] =>
  jobs.filter(({ name }) => names.includes(name))

const prometheusImage: Job = {
  name: 'prometheus-image',
  command: 'node test/runner/prometheus-image.ts',
  cores: clusterCores,
  after: [images.name],
}
const afterItsImage = (job: Job): Job => (job.name === 'e2e-policies' ? { ...job, after: [prometheusImage.name] } : job)

const cluster = [...clusterJobs('test/e2e', ['faults']), containerd]
const apartClusters = clusterJobs('test/e2e/apart', [
  'installed',
  'packed',
  'upgrade',
  'bare-peers',
  'machine',
  'pods',
  'disks',
  'policies',
])
  .map(withCoresItNeeds)
  .map(afterItsImage)
  .map((job) => (job.name === 'e2e-packaged-machines' ? needsRoot(job) : job))
const packaged = named(apartClusters, 'e2e-packaged-machines')
/** Only root can have routers and tunnels between machines, and links on the host. */
const rootClusters = clusterJobs('test/e2e/root', ['overlay', 'moving-machines', 'anywhere'])
  .map(withCoresItNeeds)
  .map(needsRoot)
const apart = [
  containerd2,
  waiting,
  ...apartClusters.filter((job) => !packaged.includes(job)),
  ...named(rootClusters, 'e2e-anywhere', 'e2e-nats'),
]

const sitePrograms: Job = {
  name: 'site-programs',
  command: 'node test/runner/site-programs.ts',
  cores: clusterCores,
  after: [images.name],
}
const condaPrograms: Job = {
  name: 'conda-programs',
  command: 'test/conda-programs.sh',
  cores: clusterCores,
  obstacle: hasProgram('micromamba') ? undefined : 'needs micromamba',
}
/** A job of its own, because no job of CI needs it. */
const ntfy: Job = { ...condaPrograms, name: 'conda-ntfy', command: 'test/conda-programs.sh ntfy' }
const rclone: Job = { ...condaPrograms, name: 'conda-rclone', command: 'test/conda-programs.sh rclone' }

/** Programs of other Debian releases. No job of CI needs them either. */
const otherVersions: Job = {
  name: 'other-versions',
  command: ['bullseye restic', 'bookworm restic', 'trixie restic', 'trixie rust-coreutils', 'trixie libc6']
    .map((releaseAndPackage) => `test/later-package.sh ${releaseAndPackage}`)
    .join(' && '),
  cores: clusterCores,
  after: [sitePrograms.name],
}

/** The application of docs/protect.md. */
const wordpress: Job = {
  ...otherVersions,
  name: 'wordpress-images',
  command: 'node test/support/images/wordpress-images.ts',
}

/** Real servers of several versions, for docs/databases.md. */
const databaseServers: Job = {
  ...condaPrograms,
  name: 'database-servers',
  command: 'node test/support/databases/servers.ts',
  after: [sitePrograms.name],
}

const afterDownloads = (job: Job): Job => ({
  ...job,
  after: [sitePrograms.name, ...(job.name.startsWith('e2e-conda-') ? [condaPrograms.name] : [])],
})

/** From an application to HTTPS: deploying, images, certificates, Ingress. Builders and sshd need a real root. */
const sites = clusterJobs('test/e2e/sites', ['deploy', 'start'])
  .map(withCoresItNeeds)
  .map((job) => (job.name === 'e2e-access' ? { ...job, obstacle: whyUnavailable(secondReleasedCommit) } : job))
  .map((job) => (job.name === 'e2e-from-releases' ? { ...job, obstacle: whyUnavailable(firstReleasedCommit) } : job))
  .map(afterDownloads)
  .map(needsRoot)

/** Today's Kubernetes, held against its own programs and those of strangers. */
const kubernetes = clusterJobs('test/e2e/kubernetes', ['conda-strangers'])
  .map(withCoresItNeeds)
  .map((job) => (job.name === 'e2e-upgrade.long' ? { ...job, obstacle: whyUnavailable(kubernetes132Commit) } : job))
  .map(afterDownloads)
  .map(needsRoot)

/** A cluster that is left alone: lost disks, pressure, reboots, wrong clocks, proxies. */
const unattended = clusterJobs('test/e2e/unattended', [])
  .map(withCoresItNeeds)
  .map((job) => (job.name === 'e2e-conda-receivers' ? { ...job, after: [ntfy.name] } : afterDownloads(job)))
  .map((job) => (job.name === 'e2e-conda-rclone' ? { ...job, after: [sitePrograms.name, rclone.name] } : job))
  .map((job) => (job.name.startsWith('e2e-conda-database-') ? { ...job, after: [databaseServers.name] } : job))
  .map((job) => (job.name === 'e2e-other-programs.long' ? { ...job, after: [otherVersions.name] } : job))
  .map((job) => (job.name === 'e2e-conda-protect.long' ? { ...job, after: [wordpress.name, condaPrograms.name] } : job))
  .map(needsRoot)

/** `shoal add` against sshd and sudo, which need a real root. */
const addSample = needsRoot({
  name: 'add-sample',
  command: 'mocha test/e2e/adding/sample.test.ts',
  cores: 2 * clusterCores,
  after: [images.name],
})
const add: Job = {
  ...addSample,
  name: 'add',
  command: 'mocha test/e2e/adding/cases.test.ts test/e2e/adding/processors.test.ts',
}

const machineImage: Job = { name: 'machine-image', command: 'test/machines/machines.sh image', cores: clusterCores }

/** What `npm run release` builds, installed and uninstalled. */
const release = testsIn('test/e2e/release').map((name) =>
  needsRoot({
    name: `release-${name}`,
    command: `mocha test/e2e/release/${name}.test.ts`,
    cores: 2,
    after: name === 'upgrade' ? [sitePrograms.name, machineImage.name] : [images.name],
    obstacle: whyUnavailable(name === 'upgrade' ? secondReleasedCommit : firstReleasedCommit),
  }),
)
const workflows: Job = { ...condaPrograms, name: 'workflows', command: 'npm run -s check:workflows' }

/** Where it matters most who makes the machines, root or an ordinary user. */
const rootless = [...named(apartClusters, 'e2e-machine', 'e2e-pods'), containerd, containerd2]
const asUser = needsRoot({
  name: 'as-user',
  command: 'test/runner/as-user.sh rootless',
  cores: 3 * clusterCores,
  after: [containerd2.name],
})

const browser: Job = {
  name: 'browser',
  command: "mocha --timeout 60000 'test/browser/*.test.ts'",
  cores: 2 * clusterCores,
}
const browserSample: Job = {
  ...browser,
  name: 'browser-sample',
  command: 'mocha --timeout 60000 test/browser/sign-in.test.ts',
}

const mutants: Job = { name: 'mutants', command: 'node test/mutants/main.ts --jobs 2', cores: 0 }
const mutantsSample: Job = { name: 'mutants-sample', command: 'node test/mutants/main.ts --every 8', cores: 0 }
const guardMutants: Job = { name: 'guard-mutants', command: 'npm run -s test:mutants', cores: 1 }
const guardMutantsSample: Job = {
  name: 'guard-mutants-sample',
  command: 'npm run -s test:mutants -- --sample',
  cores: 1,
}
const membershipScale: Job = { name: 'membership-scale', command: 'node test/protocol/membership/long.ts', cores: 0 }
const simLasting: Job = { name: 'sim-lasting', command: 'node test/sim/lasting.ts --seeds 3', cores: 0 }
const chaos: Job = {
  name: 'chaos',
  command: `${inOwnNetwork} node test/chaos/main.ts --minutes 2 --seed 7`,
  cores: 2 * clusterCores,
  after: [images.name],
}

const chaosLasting = needsRoot({
  ...chaos,
  name: 'chaos-lasting',
  command: `${inOwnNetwork} node test/chaos/main.ts --lasting all --seed 7`,
})

const compose = needsRoot({
  name: 'compose',
  command: "test/compose.sh --parallel --jobs 2 'test/e2e/compose/*.test.ts'",
  cores: 3 * clusterCores,
  lock: hostNetwork,
})

/** Whole machines are emulated, and need all of two cores. They share one folder and one network namespace. */
const onWholeMachines = { cores: 2, after: [machineImage.name], lock: 'whole machines' }
/** A job for each file: together they may take longer than one job is given. */
const machines = testsIn('test/machines').map((name) =>
  needsRoot({
    name: `machines-${name}`,
    command: `mocha --timeout 1800000 test/machines/${name}.test.ts`,
    ...onWholeMachines,
    ...(name === 'upkeep' ? { timeoutMs: 3 * 60 * 60_000 } : {}),
  }),
)

const npmTest = [types, simSample, ...named(cluster, 'e2e-web'), flags, unit]

/** Jobs that run some of the tests of another job. */
const samples = [simSample, mutantsSample, guardMutantsSample, browserSample]

/** Every test, once. */
const all = [
  ...new Set([
    types,
    shellcheck,
    sim,
    unit,
    flags,
    integration,
    ...cluster,
    mutants,
    guardMutants,
    membershipScale,
    simLasting,
    browser,
    ...sites,
    ...kubernetes,
    ...unattended,
    ...apart,
    crowd,
    chaos,
    chaosLasting,
    ...packaged,
    ...rootClusters,
    asUser,
    addSample,
    add,
    ...release,
    workflows,
    compose,
    ...machines,
  ]),
]

const ci = [...npmTest.filter((job) => job !== simSample), ...inCi.flatMap((name) => named([...all, ...samples], name))]

/** Groups of jobs, in the order in which they start. The name of a job is a part as well. */
export const parts: { readonly [name: string]: readonly Job[] } = {
  default: npmTest,
  cluster,
  'sim+cluster': [sim, ...cluster],
  apart,
  rootless,
  packaged,
  release,
  sites,
  kubernetes,
  unattended,
  machines,
  ci,
  long: all.filter((job) => !ci.includes(job)),
  all,
}

/** Every job, with the samples and those that only prepare others. */
export const allJobs: readonly Job[] = [
  ...all,
  ...samples,
  images,
  machineImage,
  sitePrograms,
  condaPrograms,
  ntfy,
  rclone,
  otherVersions,
  wordpress,
  databaseServers,
  prometheusImage,
]

/** The jobs of a part, or the job of that name; undefined if there is neither. */
export function jobsOf(name: string): readonly Job[] | undefined {
  if (Object.hasOwn(parts, name)) return parts[name]
  const job = allJobs.find((one) => one.name === name)
  return job === undefined ? undefined : [job]
}
