// What the disk of a machine gives to a thief, by kind of machine: the table of docs/security.md, and what tests expect
// that steal real ones. The last column is what a worker of Kubernetes gives, by which the others are judged; nothing
// here is tested against that.
export type Kind = 'peer' | 'witness' | 'guest'

/** `own`: what concerns the machine itself and its Pods. `recent`: what was written since its log begins. */
export type Extent = 'all' | 'recent' | 'own' | 'none'

/** How much, and the words that the page has for it. */
type Cell = readonly [extent: Extent, text: string]

interface Theft extends Readonly<Record<Kind | 'worker', Cell>> {
  readonly what: string
}

const all: Cell = ['all', 'all']
const none: Cell = ['none', 'none']
const ofItsPods: Cell = ['own', 'those of its own Pods']

/** By deed. */
export const thefts = {
  secrets: {
    what: 'Secrets',
    peer: all,
    witness: ['none', 'none; they are encrypted, and it has no key'],
    guest: ofItsPods,
    worker: ofItsPods,
  },
  objects: {
    what: 'other objects',
    peer: all,
    witness: ['recent', 'those that were written lately, in its log'],
    guest: [
      'own',
      'its own Pods and what they use, Nodes, Services, network policies; names, labels and addresses of other Pods',
    ],
    worker: ['own', 'its own Pods and what they use, Nodes, Services'],
  },
  changes: {
    what: 'changes to objects',
    peer: all,
    witness: ['none', 'none by its certificate; see below'],
    guest: ['own', 'its Node, and the status of its Pods'],
    worker: ['own', 'its Node, and the status of its Pods'],
  },
  containers: {
    what: 'shells and logs of containers',
    peer: ['all', 'on all machines'],
    witness: none,
    guest: ['own', 'on that machine'],
    worker: ['own', 'on that machine'],
  },
  images: {
    what: 'images that other machines run',
    peer: ['all', 'can replace them'],
    witness: none,
    guest: none,
    worker: none,
  },
  signatures: {
    what: 'certificates and tokens for others',
    peer: ['all', 'yes'],
    witness: none,
    guest: ['own', "tokens of its own Pods' accounts"],
    worker: ['own', "tokens of its own Pods' accounts"],
  },
  members: {
    what: 'who belongs to the cluster',
    peer: ['all', 'can let machines in and remove others'],
    witness: ['own', 'can leave'],
    guest: ['own', 'can leave'],
    worker: none,
  },
  vote: {
    what: 'a vote',
    peer: ['all', 'yes'],
    witness: ['all', 'yes'],
    guest: ['none', 'no'],
    worker: ['none', 'no'],
  },
} as const satisfies { readonly [deed: string]: Theft }

export type Deed = keyof typeof thefts

/** As the page has it. */
export function theftsTable(): string {
  const rows = Object.values(thefts).map(
    ({ what, peer, witness, guest, worker }) =>
      `| ${[what, ...[peer, witness, guest, worker].map(([, text]) => text)].join(' | ')} |`,
  )
  return [
    '| | full peer | witness | guest | for comparison: a worker of Kubernetes |',
    '| --- | --- | --- | --- | --- |',
    ...rows,
  ].join('\n')
}
