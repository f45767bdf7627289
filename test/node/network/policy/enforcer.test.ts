// The enforcer with a real nft in a network namespace: a Pod that a policy selects waits until the kernel has taken its
// rules, hears why it waits, and others do not wait for it. Nor do other policies wait for one that is refused.
import { deepEqual } from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const zone = join(import.meta.dirname, '../../../../node')

/** What both programs begin with. They have the folder of the stand-in for nft as their argument. */
const beginning = `
import { execFileSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { namespaces, networkPolicies, pods } from '${zone}/client/resource-types.ts'
import { silentLogger } from '${zone}/base/logger.ts'
import { PolicyEnforcer } from '${zone}/network/policy/enforcer.ts'
const pod = (name, addresses) => ({ metadata: { name, uid: name, namespace: 'shop', labels: { app: name } }, spec: { nodeName: 'm1', containers: [] }, status: { podIPs: addresses.map((ip) => ({ ip })), podIP: addresses[0] } })
const events = []
const recorder = { event: ({ kind, name }, type, reason, message) => events.push([kind, name, type, reason, message].join(' ')) }
const retries = []
const clock = { bootMs: () => nowMs, after: (delayMs, run) => { const timer = { delayMs, run, cancel: () => { timer.run = () => {} } }; retries.push(timer); return timer } }
let nowMs = 0
const informersOf = (objects) => ({ whenSynced: async () => {}, of: (type) => ({ whenSynced: async () => {}, hasSynced: () => true, onChange: () => () => {}, cache: { list: () => objects.get(type) ?? [], get size() { return objects.get(type)?.length ?? 0 }, get: (name) => objects.get(type)?.find((one) => one.metadata.name === name) } }) })
const enforcerOf = (objects) => new PolicyEnforcer({ informers: informersOf(objects), clock, logger: silentLogger, events: recorder }, 'm1', () => ['10.244.1.0/24'])
const ruleset = () => execFileSync('nft', ['list', 'ruleset'], { encoding: 'utf8' })
`

const waiting = `${beginning}
const objects = new Map([
  [networkPolicies, [{ metadata: { name: 'closed', namespace: 'shop' }, spec: { podSelector: { matchLabels: { app: 'till' } }, policyTypes: ['Ingress'] } }]],
  // Its sandbox was made anew: the status has the address of the one before.
  [pods, [pod('till', ['10.244.1.8']), pod('free', [])]],
])
const enforcer = enforcerOf(objects)
const admit = async (name, address) => (await enforcer.admit(name, [address])) ?? 'protected'
const isClosed = (address) => ruleset().includes(address + ' : jump')
const answers = [await admit('till', '10.244.1.9'), await admit('free', '10.244.1.10')]
await enforcer.start()
answers.push(await admit('till', '10.244.1.9'), await admit('free', '10.244.1.10'))
rmSync(process.argv[1] + '/nft')
answers.push(await admit('till', '10.244.1.9'), isClosed('10.244.1.9'))
await enforcer.stop()
answers.push(await admit('till', '10.244.1.11'))
process.stdout.write(JSON.stringify(answers))
`

const refused = `${beginning}
const allow = (name, app, cidr, resourceVersion = '1') => ({ metadata: { name, namespace: 'shop', uid: name, resourceVersion }, spec: { podSelector: { matchLabels: { app } }, policyTypes: ['Ingress'], ingress: [{ from: [{ ipBlock: { cidr } }] }] } })
const policies = [allow('bad', 'till', '203.0.113.0/24'), allow('good', 'shelf', '198.51.100.0/24'), allow('also-good', 'till', '198.51.100.7/32')]
const objects = new Map([[networkPolicies, policies], [pods, [pod('till', ['10.244.1.8']), pod('shelf', ['10.244.1.9'])]]])
const enforcer = enforcerOf(objects)
const allowed = () => (ruleset().match(/saddr (?!10.244)\\S+ return|10.244\\S+ : jump/g) ?? []).sort().join(', ')
const answers = []
/** The next try, or whatever else brings the enforcer to look again. */
const next = async () => {
  const { delayMs, run } = retries.at(-1)
  nowMs += delayMs
  run()
  answers.push([delayMs, (await enforcer.admit('till', ['10.244.1.8'])) ?? 'protected', (await enforcer.admit('shelf', ['10.244.1.9'])) ?? 'protected', allowed()])
}
await enforcer.start()
policies[1] = allow('good', 'shelf', '192.0.2.0/24', '2')
await next()
rmSync(process.argv[1] + '/nft')
await next()
await enforcer.stop()
process.stdout.write(JSON.stringify({ answers, events: events.filter((event, at) => events.indexOf(event) === at) }))
`

const shell = 'ip link add shoal0 type bridge; exec "$0" --input-type=module -e "$1" "$2"'

const lazy = `${beginning}
const closed = (app, from) => ({ metadata: { name: app, namespace: 'shop' }, spec: { podSelector: { matchLabels: { app } }, policyTypes: ['Ingress'], ingress: [{ from: [{ podSelector: { matchLabels: { app: from } } }] }] } })
const objects = new Map([[networkPolicies, [closed('elsewhere', 'anybody')]], [pods, [pod('free', [])]]])
const listed = Promise.withResolvers()
const [followed, buyers] = [[], []]
const apart = (_, { namespace, labelSelector }) => ({
  start: () => followed.push(namespace + ' ' + labelSelector), stop: async () => {}, onChange: () => {},
  hasSynced: () => buyers.length > 0, whenSynced: () => listed.promise, cache: { list: () => buyers },
})
const enforcer = new PolicyEnforcer({ informers: { ...informersOf(objects), apart }, clock, logger: silentLogger, events: recorder }, 'm1', () => ['10.244.1.0/24'])
await enforcer.start()
const answers = [(await enforcer.admit('free', ['10.244.1.10'])) ?? 'protected', [...followed]]
objects.get(networkPolicies).push(closed('till', 'buyer'))
objects.get(pods).push(pod('till', []))
const admitted = enforcer.admit('till', ['10.244.1.9'])
answers.push(await Promise.race([admitted.then(() => 'admitted'), new Promise((resolve) => setTimeout(resolve, 200, 'waits'))]))
buyers.push({ ...pod('buyer', ['10.244.2.5']), spec: { nodeName: 'm2', containers: [] } })
listed.resolve()
answers.push((await admitted) ?? 'protected', followed, ['10.244.1.9 : jump', '10.244.2.5'].every((text) => ruleset().includes(text)))
await enforcer.stop()
console.log(JSON.stringify(answers))
`

const unlisted = `${beginning}
const objects = new Map([[networkPolicies, []], [pods, [pod('till', ['10.244.1.9'])]]])
const apart = () => ({ start: () => {}, stop: async () => {}, onChange: () => {}, hasSynced: () => false, whenSynced: () => new Promise(() => {}), cache: { list: () => [] } })
const enforcer = new PolicyEnforcer({ informers: { ...informersOf(objects), apart }, clock, logger: silentLogger, events: recorder }, 'm1', () => ['10.244.1.0/24'])
await enforcer.start()
objects.get(networkPolicies).push({ metadata: { name: 'till', namespace: 'shop' }, spec: { podSelector: {}, policyTypes: ['Ingress'], ingress: [{ from: [{ podSelector: {} }] }] } })
const admitted = enforcer.admit('till', ['10.244.1.9'])
await new Promise(setImmediate)
const { delayMs, run } = retries.at(-1)
run()
const answers = [delayMs, (await admitted) ?? 'protected', ruleset().includes('10.244.1.9 : jump')]
await enforcer.stop()
console.log(JSON.stringify(answers))
`

const cloned = `${beginning}
const open = { metadata: { name: 'open', namespace: 'shop' }, spec: { podSelector: {}, policyTypes: ['Egress'], egress: [{ to: [{ ipBlock: { cidr: '192.0.2.0/24' } }] }] } }
const objects = new Map([[networkPolicies, [open]]])
const apart = () => ({ start: () => {}, stop: async () => {}, onChange: () => {}, hasSynced: () => true, whenSynced: async () => {}, cache: { list: () => [] } })
const enforcer = new PolicyEnforcer({ informers: { ...informersOf(objects), apart }, clock, logger: silentLogger, events: recorder }, 'm1', () => ['10.244.1.0/24', 'fd00:1::/64'])
await enforcer.start()
const starts = async () => (await enforcer.admit('till', ['10.244.1.9', 'fd00:1::9'], true)) === undefined
const answers = { unknownPod: await starts() }
objects.set(pods, [pod('till', [])])
answers.unknownNamespace = await starts()
objects.set(namespaces, [{ metadata: { name: 'shop', labels: { 'shoal.dev/isolated': 'true' } } }])
answers.isolated = await starts()
answers.isReopened = ruleset().includes('192.0.2.0')
answers.inputHooks = ruleset().match(/hook input/g).length
await enforcer.stop()
console.log(JSON.stringify(answers))
`

describe('network / policy / enforcer', () => {
  /** What a program answers that finds this in place of nft. */
  const run = (script: string, nft: string): unknown => {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-policy-'))
    try {
      writeFileSync(join(folder, 'nft'), `#!/bin/sh\n${nft}\n`, { mode: 0o755 })
      const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
      const { stdout, stderr } = spawnSync(
        'unshare',
        [...user, '--net', 'sh', '-c', shell, process.execPath, script, folder],
        {
          encoding: 'utf8',
          timeout: 18_000,
          killSignal: 'SIGKILL',
          env: { ...process.env, PATH: `${folder}:${process.env['PATH']}` },
        },
      )
      return JSON.parse(stdout || JSON.stringify(stderr))
    } finally {
      rmSync(folder, { recursive: true })
    }
  }

  it('starts the Pod of a clone only once its namespace is isolated, and ignores the policies there', () => {
    deepEqual(run(cloned, 'PATH=${PATH#*:} exec nft "$@"'), {
      unknownPod: false,
      unknownNamespace: false,
      isolated: true,
      isReopened: false,
      inputHooks: 2,
    })
  })

  it('keeps a Pod waiting while its rules are refused, and nobody else', () => {
    deepEqual(run(waiting, 'echo no room >&2\nexit 1'), [
      'the Pod network of this machine is not set up yet',
      'protected',
      'nft failed: no room',
      'protected',
      'protected',
      true,
      'stopped before the change was in force',
    ])
  })

  it('follows only the Pods that the policies of its own name, and admits none until it knows them', () => {
    deepEqual(run(lazy, 'PATH=${PATH#*:}; exec nft "$@"'), [
      'protected',
      [],
      'waits',
      'protected',
      ['shop app=buyer'],
      true,
    ])
  })

  it('a list of named Pods that does not come holds a new policy back only for a moment', () => {
    deepEqual(run(unlisted, 'PATH=${PATH#*:}; exec nft "$@"'), [3_000, 'protected', true])
  })

  it('one refused policy isolates its Pods, and holds back no other; it is tried again', () => {
    // The kernel of this machine, but for one network.
    const nft = `case "$*" in list*) ;; *) text=$(cat); case $text in *203.0.113.0*) echo '/dev/stdin:3:2-9: Error: Could not process rule: Invalid argument' >&2; exit 1 ;; esac ;; esac
      PATH=\${PATH#*:}; printf '%s\\n' "$text" | nft "$@"`
    const why =
      'the kernel refuses the rules of NetworkPolicy bad (Could not process rule: Invalid argument). Until it takes them, the Pods that it selects get only what other policies allow'
    const isolated = '10.244.1.8 : jump, 10.244.1.9 : jump, saddr 192.0.2.0/24 return, saddr 198.51.100.7 return'
    deepEqual(run(refused, nft), {
      answers: [
        [1_000, why, 'protected', isolated],
        [2_000, 'protected', 'protected', `${isolated}, saddr 203.0.113.0/24 return`],
      ],
      events: [
        `NetworkPolicy bad Warning FailedNetworkPolicy On m1, ${why}`,
        `Pod till Warning FailedNetworkPolicy Isolated: ${why}`,
      ],
    })
  })
})
