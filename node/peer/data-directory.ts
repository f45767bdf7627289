// What a peer keeps of itself on disk beside log and state: key, cluster file, certificates, the first transaction of a
// new cluster. Files are written whole or not at all, private ones for their owner only.
// The lock against a second daemon belongs to the log, which is opened first.
import { existsSync, linkSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { isTrusted, peerRole, type PeerRole, type Standing, standingOf, type StoredRole } from '../../protocol/base/roles.ts'
import { readTunnelPlace, type TunnelPlace } from '../../protocol/base/tunnel-place.ts'
import type { ClusterNetwork } from '../base/cluster-network.ts'
import type { KeyedCertificate } from '../identity/ca.ts'
import { readPeerKey, writePeerKey, type PeerKey } from '../identity/peer-key.ts'
import { readNetwork } from '../objects/cluster-ranges.ts'
import { writeFilesAtomicSync } from '../platform/files/atomic-write.ts'
import { realFileCalls, syncDirectory } from '../store/log/file-calls.ts'
import { segmentNumbers } from '../store/log/segment-file.ts'
import { Reserve } from '../store/reserve.ts'
import { clusterFileDamaged, dataDirectoryEmpty, dataDirectoryTaken } from './errors.ts'
import { readLineage, type LeftIncarnation, type Lineage } from './lineage.ts'
import { isObject, type Json, parseObject, strings, tunnelFields } from './records.ts'
import type { KnownPeer } from './types.ts'

/** Renamed into place first, so while it exists, all new certificates and keys are complete on disk. */
const replacingMark = 'certificates/replacing'

/** `cluster.json`: which cluster this is and whom to ask first. */
export interface ClusterFile {
  readonly cluster: string
  readonly incarnation: number
  /** The incarnations before this one, oldest first; empty in a cluster that was never recovered. */
  readonly left: readonly LeftIncarnation[]
  readonly name: string
  readonly role: PeerRole
  /** Of a follower. */
  readonly trusted?: true
  readonly zone: string
  readonly peers: readonly KnownPeer[]
  /** The incarnation in which the peer has run, 0 before: a log of it that is not there was lost, and votes with it (P6). */
  readonly ran: number
  /** The incarnation whose log has been opened, 0 before: if nothing is left of that log, the peer joins anew. */
  readonly logged: number
  /** The highest feature level that was agreed while this peer took part: it counts also while there is no state. */
  readonly level?: number
  /** Log and state on disk are of another role that the peer had, and go before anything is opened. */
  readonly clears?: true
  /** Absent in a cluster that was made before it could be chosen. */
  readonly network?: ClusterNetwork | undefined
  /** This machine's place in the tunnel, by which its daemon starts. */
  readonly tunnel?: TunnelPlace | undefined
}

/** Everything of a peer that is needed to start it. */
export interface PeerIdentity {
  readonly key: PeerKey
  readonly file: ClusterFile
  /** The cluster authority's certificate, PEM. */
  readonly authority: string
  /** The node as a client, bound to its peer id. */
  readonly node: KeyedCertificate
  /** For the API server and the kubelet. */
  readonly serving: KeyedCertificate
}

export class DataDirectory {
  readonly path: string

  constructor(path: string) {
    this.path = path
  }

  /** The log of the present incarnation. */
  get log(): string {
    return this.logOf(this.#incarnation())
  }

  /** The state of the present incarnation. */
  get state(): string {
    return this.stateOf(this.#incarnation())
  }

  /** This peer's copy of the history of problems. */
  get problems(): string {
    return join(this.path, 'problems.json')
  }

  /** The last addresses of the receivers of notifications. */
  get receiverAddresses(): string {
    return join(this.path, 'receiver-addresses.json')
  }

  /** The audit log of this peer's API server. */
  get audit(): string {
    return join(this.path, 'audit')
  }

  /** Each incarnation has a log and a state of its own, so that one write of the cluster file goes over to another. */
  logOf(incarnation: number): string {
    return join(this.path, folderOf('log', incarnation))
  }

  stateOf(incarnation: number): string {
    return join(this.path, folderOf('state', incarnation))
  }

  /** What the API has answered a guest in the present incarnation: numbers of versions begin anew in another. Secrets of its own Pods are among it. */
  get answers(): string {
    return join(this.path, folderOf('answers', this.#incarnation()))
  }

  /** What people have changed, for `shoal diff` and `shoal undo`: it outlives incarnations. */
  get journal(): string {
    return join(this.path, 'journal')
  }

  /** The last paths to the other machines. */
  get paths(): string {
    return join(this.path, 'tunnel.json')
  }

  /** Chunks of a state that is being received. */
  get incoming(): string {
    return join(this.path, 'state-incoming')
  }

  /** The state is not to be trusted: the next start begins without it. */
  condemnState(): void {
    writeFileSync(this.#condemned, '', { flush: true })
  }

  /** Before the state is opened: begins without one that was condemned, or is of another role. */
  dropCondemnedState(): void {
    if (this.occupant() !== undefined) this.#clear()
    if (!existsSync(this.#condemned)) return
    this.setStateAside()
    rmSync(this.#condemned)
  }

  /** The next open finds no state. The one that is here is kept: if the others never come back, it is the last. */
  setStateAside(): void {
    // What came after one that was set aside was never whole on disk.
    if (existsSync(this.#aside)) rmSync(this.state, { recursive: true, force: true })
    else if (existsSync(this.state)) renameSync(this.state, this.#aside)
  }

  hasStateAside(): boolean {
    return existsSync(this.#aside)
  }

  /** There is a whole state in the place of what was set aside. */
  dropStateAside(): void {
    rmSync(this.#aside, { recursive: true, force: true })
  }

  get #aside(): string {
    return `${this.state}.damaged`
  }

  get #condemned(): string {
    return join(this.path, 'state-condemned')
  }

  /**
   * From the next start on the peer belongs to the cluster in this role. What it holds in the present one goes at once, and again with that start: it
   * may still be written to. A peer that was a guest for a while counts as one that lost its log.
   */
  takeRole(role: StoredRole): void {
    const { trusted: _trusted, ...file } = this.#clusterFile()
    const standing = standingOf(role)
    // One without a log in this incarnation has nothing to miss.
    this.writeClusterFile({ ...file, ...standing, ran: file.logged === file.incarnation ? file.ran : 0, clears: true })
    this.#removeHeld(standing)
  }

  #clear(): void {
    const { clears, ...file } = this.#clusterFile()
    if (clears !== true) return
    this.#removeHeld(file)
    this.writeClusterFile(file)
  }

  #removeHeld(next: Standing): void {
    // Nobody else has this machine's audit log and access log, so they stay for as long as the machine is trusted.
    const audit = isTrusted(next) ? [] : [this.audit, join(this.path, 'access-log')]
    const held = [this.incoming, this.#condemned, this.journal, this.problems, this.receiverAddresses, ...audit]
    for (const path of held) rmSync(path, { recursive: true, force: true })
    this.firstTransactionDone()
    this.#keepIncarnations([])
  }

  /** This peer had a log in this incarnation, and nothing is left of it: what it voted is forgotten (P6). */
  logIsGone(): boolean {
    const { role, logged, incarnation, clears } = this.#clusterFile()
    if (role === 'guest' || logged !== incarnation || this.firstTransaction() !== undefined) return false
    return clears === true || existsSync(this.#anew) || !existsSync(this.log) || segmentNumbers(readdirSync(this.log)).length === 0
  }

  /** The key under which this peer is to join, for the first time or anew. Kept from the first asking on, so that whoever asks again is the same. */
  spareKey(): PeerKey | undefined {
    return readPeerKey(this.#spareKey)
  }

  keepSpareKey(key: PeerKey): void {
    writePeerKey(this.#spareKey, key)
  }

  /** The old id stays: either it is not replaced, or nobody could be asked. The key is kept while a question may still be answered. */
  staysOld(keepKey: boolean): void {
    rmSync(this.#anew, { force: true })
    if (!keepKey) rmSync(this.#spareKey, { force: true })
  }

  /** The old id was removed. True when that was for the spare key: the next start takes it, whatever the log holds. */
  goesAnew(): boolean {
    if (!existsSync(this.#spareKey)) return false
    writeFileSync(this.#anew, '', { flush: true })
    return true
  }

  /**
   * The peer becomes another one, of the spare key. Volumes and what belongs to Pods stay. Until the cluster file, which comes
   * last, the log counts as gone, so that a start after a crash in between asks again.
   */
  becomeAnew(identity: PeerIdentity): void {
    for (const path of [this.log, this.state, this.incoming, this.counter, this.#condemned]) rmSync(path, { recursive: true, force: true })
    this.writeCertificates(identity)
    renameSync(this.#spareKey, join(this.path, 'peer.key'))
    this.writeClusterFile(identity.file)
    rmSync(this.#anew, { force: true })
  }

  get #spareKey(): string {
    return join(this.path, 'peer.key.next')
  }

  get #anew(): string {
    return join(this.path, 'joins-anew')
  }

  get counter(): string {
    return join(this.path, 'proposal-counter')
  }

  /** The name of the peer that lives here, or undefined. */
  occupant(): string | undefined {
    return existsSync(join(this.path, 'cluster.json')) ? this.#clusterFile().name : undefined
  }

  /** Throws SHOAL_ALREADY_A_PEER when a peer lives here; makes the directory otherwise. */
  claim(): void {
    const name = this.occupant()
    if (name !== undefined) throw dataDirectoryTaken.make({ directory: this.path, name })
    mkdirSync(join(this.path, 'certificates'), { recursive: true, mode: 0o700 })
  }

  /** Writes a new peer. The cluster file comes last: with it the peer exists. */
  found(identity: PeerIdentity, firstTransaction: string | undefined): void {
    writePeerKey(join(this.path, 'peer.key'), identity.key)
    this.writeCertificates(identity)
    if (firstTransaction !== undefined) this.#write(['first-transaction.json', firstTransaction, 0o600])
    rmSync(this.#spareKey, { force: true })
    this.writeClusterFile(identity.file)
  }

  /** Records on disk that the peer has left its cluster. A link, because a full disk may have no inode for a file. */
  markLeft(): void {
    if (!this.hasLeft()) linkSync(join(this.path, 'cluster.json'), join(this.path, 'has-left'))
    syncDirectory(realFileCalls, this.path)
  }

  /** Whether the peer has left, and {@link forget} has not finished. */
  hasLeft(): boolean {
    return existsSync(join(this.path, 'has-left'))
  }

  /** Removes the peer that lived here, for good. The cluster file goes first: without it there is no peer. */
  forget(): void {
    for (const name of ['cluster.json', 'first-transaction.json', 'peer.key', 'peer.key.next', 'joins-anew', 'proposal-counter', 'certificates', 'kubelet', 'state-incoming', 'journal', 'problems.json', 'access-log', 'tunnel.json']) {
      rmSync(join(this.path, name), { recursive: true, force: true })
    }
    rmSync(this.receiverAddresses, { force: true })
    this.#keepIncarnations([])
    syncDirectory(realFileCalls, this.path)
    rmSync(join(this.path, 'has-left'), { force: true })
  }

  /** Goes over to another incarnation. What was held in the present one stays on disk beside it, anything older goes. */
  turn(lineage: Lineage): void {
    const file = this.#clusterFile()
    this.writeClusterFile({ ...file, ...lineage })
    // What was being received is of the incarnation that is left.
    rmSync(this.incoming, { recursive: true, force: true })
    new Reserve(this.logOf(file.incarnation)).discard()
    this.#keepIncarnations([file.incarnation, lineage.incarnation])
  }

  #keepIncarnations(kept: readonly number[]): void {
    const names = new Set(kept.flatMap((incarnation) => ['log', 'state', 'answers'].map((name) => folderOf(name, incarnation))))
    for (const name of readdirSync(this.path)) {
      if (/^(log|state|answers)(-\d+)?(\.damaged)?$/.test(name) && !names.has(name.replace('.damaged', ''))) rmSync(join(this.path, name), { recursive: true, force: true })
    }
  }

  #incarnation(): number {
    return existsSync(join(this.path, 'cluster.json')) ? this.#clusterFile().incarnation : 1
  }

  /** All or none, however full the disk is: a certificate beside the key of another would keep the peer from starting. */
  writeCertificates({ authority, node, serving }: Pick<PeerIdentity, 'authority' | 'node' | 'serving'>): void {
    this.#write([replacingMark, '', 0o600], ['certificates/authority.crt', authority, 0o644],
      ['certificates/node.key', node.privateKey, 0o600], ['certificates/node.crt', node.certificate, 0o644],
      ['certificates/serving.key', serving.privateKey, 0o600], ['certificates/serving.crt', serving.certificate, 0o644])
    rmSync(join(this.path, replacingMark), { force: true })
  }

  /** Does the renames of `writeCertificates` that a crash or a power cut has prevented. */
  #finishCertificates(): void {
    const mark = join(this.path, replacingMark)
    if (!existsSync(mark)) return
    const parts = readdirSync(dirname(mark)).filter((name) => name.endsWith('.part')).map((name) => join(dirname(mark), name))
    for (const part of parts) renameSync(part, part.slice(0, -'.part'.length))
    rmSync(mark)
  }

  writeClusterFile(file: ClusterFile): void {
    this.#write(['cluster.json', `${JSON.stringify(file, undefined, 2)}\n`, 0o644])
  }

  /** Throws SHOAL_NOT_A_PEER, SHOAL_CLUSTER_FILE_DAMAGED, SHOAL_KEY_DAMAGED. */
  read(): PeerIdentity {
    if (!existsSync(join(this.path, 'cluster.json'))) throw dataDirectoryEmpty.make({ directory: this.path })
    const key = readPeerKey(join(this.path, 'peer.key'))
    if (key === undefined) throw clusterFileDamaged.make({ path: join(this.path, 'peer.key') })
    this.#finishCertificates()
    const pair = (which: string): KeyedCertificate => ({
      certificate: this.#text(`certificates/${which}.crt`), privateKey: this.#text(`certificates/${which}.key`),
    })
    return { key, file: this.#clusterFile(), authority: this.#text('certificates/authority.crt'), node: pair('node'), serving: pair('serving') }
  }

  /** The writes that make a new cluster, until they have been applied. */
  firstTransaction(): string | undefined {
    const path = join(this.path, 'first-transaction.json')
    return existsSync(path) ? readFileSync(path, 'utf8') : undefined
  }

  firstTransactionDone(): void {
    rmSync(join(this.path, 'first-transaction.json'), { force: true })
  }

  #clusterFile(): ClusterFile {
    const path = join(this.path, 'cluster.json')
    const value = parseObject(readFileSync(path))
    if (value === undefined || typeof value['cluster'] !== 'string' || typeof value['incarnation'] !== 'number' || typeof value['name'] !== 'string') {
      throw clusterFileDamaged.make({ path })
    }
    const lineage = readLineage(value)
    const peers = Array.isArray(value['peers']) ? value['peers'].filter(isObject) : []
    const [network, tunnel] = [readNetwork(value['network']), readTunnelPlace(value['tunnel'])]
    // To go on with other ranges, or without the tunnel, would be worse than not to start.
    if ((network === undefined && 'network' in value) || (tunnel === undefined && 'tunnel' in value)) throw clusterFileDamaged.make({ path })
    return {
      cluster: value['cluster'],
      incarnation: value['incarnation'],
      left: lineage?.left ?? [],
      name: value['name'],
      role: peerRole(value['role']),
      ...trustIn(value),
      zone: typeof value['zone'] === 'string' ? value['zone'] : '',
      ran: typeof value['ran'] === 'number' ? value['ran'] : 0,
      logged: typeof value['logged'] === 'number' ? value['logged'] : 0,
      ...(typeof value['level'] === 'number' ? { level: value['level'] } : {}),
      ...(value['clears'] === true ? { clears: true } : {}),
      ...(network === undefined ? {} : { network }),
      ...(tunnel === undefined ? {} : { tunnel }),
      peers: peers.map(({ peer, name, addresses, role, ...rest }) => ({
        peer: String(peer), name: String(name), addresses: strings(addresses), ...(role === undefined ? {} : { role: peerRole(role) }), ...trustIn(rest), ...tunnelFields(rest),
      })),
    }
  }

  #text(name: string): string {
    const path = join(this.path, name)
    try {
      return readFileSync(path, 'utf8')
    } catch (error) {
      throw clusterFileDamaged.make({ path }, error)
    }
  }

  #write(...files: readonly (readonly [name: string, text: string, mode: number])[]): void {
    writeFilesAtomicSync(files.map(([name, data, mode]) => {
      const path = join(this.path, name)
      return { path, data, mode, flush: true, temporary: `${path}.part` }
    }))
    for (const folder of new Set(files.map(([name]) => dirname(join(this.path, name))))) syncDirectory(realFileCalls, folder)
  }
}

/** The file is written by this machine alone, so the mark of a follower stands in it as it is. */
const trustIn = ({ trusted }: Json): Pick<Standing, 'trusted'> => (trusted === true ? { trusted } : {})

/** The first incarnation's folders have plain names. */
const folderOf = (name: string, incarnation: number): string => (incarnation === 1 ? name : `${name}-${incarnation}`)
