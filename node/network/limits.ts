// Limits of the Pod network and its proxy: what is bounded, and what happens at the bound.

/** Endpoints of one Service port that get a slot each; above it slots come in powers of two and endpoints repeat in them. */
export const exactSlots = 64
/** Most slots of one Service port; endpoints beyond it get no traffic. */
export const mostSlots = 4096
/** Map elements in one line to nft; more are split, inside the same transaction. */
export const elementsPerCommand = 500
/** A change of the rules that is longer goes to an nft of its own: one that listens reads lines, and slowly. */
export const lineTransactionMaxChars = 32_768
/** Changes that one nft is told; then another one takes its place. */
export const changesPerSession = 1_000
/** A run of nft or ip that takes longer is killed and the change is tried again. */
export const commandTimeoutMs = 30_000
/** After a refused change the rules are loaded whole again; this much later when even that fails. */
export const retryDelayMs = 1_000
/** A network policy that the kernel refuses by itself is tried again after the time above, then after twice as long, and so on up to this. */
export const refusedRetryMostMs = 300_000
/** Narrow watches of one kind (selection.ts); beyond, wider ones take their place. A connection to the API carries 250 requests at a time. */
export const selectionWatchesMost = 64
/**
 * The first list of such a watch is waited for so long. Then policies let in, and Ingress serves, only what is known. At the daemon's start
 * nothing is known yet; later the wait also holds back what is newly forbidden.
 */
export const selectionListedMs = { atStart: 30_000, later: 3_000 } as const
/** Pods with certain labels in more namespaces than this are watched by their labels alone. */
export const namespacesWatchedApart = 8
/** While policies name more Pods of other machines than this, changes of these gather for up to a second before the rules are made anew. */
export const promptPolicyPods = 1_000
/** How often that is checked of which the kernel sends no notification: most settings, and the legacy iptables. */
export const rulesCheckEveryMs = 10_000
/** How often the rest is checked, in case a notification was lost. */
export const kernelCheckEveryMs = 60_000
/** Commands to forget tracked connections that may wait; more are dropped, and those connections end by their own timeout. */
export const purgesWaiting = 10_000
/** Connections to the health check port of one Service; further ones are closed. */
export const healthConnections = 64
/** Who asks such a port is given so long for its question, and so long until the next. */
export const healthIdleMs = 10_000
/** Clients that a peer remembers for Services with session affinity; further ones go by a hash of their address alone. */
export const affinityClients = 65_536
/** For so long a peer knows that a client was there, so that the end of its affinity leads it to any endpoint: longer than affinity may last. */
export const affinitySeenSeconds = 604_800
/** A peer that holds load balancer addresses says so again this often: who heard another one last learns it by then. */
export const announceEveryMs = 5_000
/** It does so this many times after a change, in which peers may have disagreed, and then once in so many such times. */
export const announcementsAfterChange = 6
export const restingAnnouncementTurns = 12
/** Bytes of a request's line and headers through Ingress; more are answered 431. */
export const ingressHeaderBytes = 32_768
/** A client has so long for the headers of a request. */
export const ingressHeadersTimeoutMs = 15_000
/** In this time a client must send or take something, and a body must come at the speed below. */
export const ingressRequestTimeoutMs = 300_000
/** A body that comes slower is cut off; one that keeps up may take hours. */
export const ingressBodyBytesPerSecond = 1_024
/** How often clients that are late with headers or requests are looked for. */
export const ingressCheckEveryMs = 5_000
/** An idle connection of a client is kept so long. */
export const ingressIdleTimeoutMs = 60_000
/** Clients' connections to one Ingress proxy; further ones are closed. */
export const ingressConnections = 20_000
/** Requests of one HTTP/2 connection that are under way at a time; further ones are refused, and the client sends them later. */
export const ingressStreams = 128
/** Requests that one HTTP/2 connection may take back at once; after that so many a second. More end the connection. */
export const ingressResetBurst = 1_000
export const ingressResetsPerSecond = 64
/** A backend that does not accept a connection in this time counts as refusing it. */
export const ingressConnectTimeoutMs = 2_000
/** Connections of one proxy thread to one backend of HTTP/1.1; a request beyond goes to another endpoint. */
export const ingressBackendConnections = 16_384
/** Connections of one proxy thread to one backend that are kept while nothing is asked; more are closed. */
export const ingressKeptConnections = 256
/** They are kept so long: less than the 5 s of many servers, so that few requests meet the end of their connection. */
export const ingressKeptMs = 4_000
/** With more backends than this, connections to those that have gone are looked for once in up to a second, and not at each change. */
export const ingressPromptBackends = 1_000
/** A connection is given up so long before the time for which its backend has said that it keeps it. */
export const ingressKeptMarginMs = 1_000
/** A request that cannot be sent again takes no connection that was idle for longer: some servers close after 2 s without a hint. */
export const ingressKeptForBodiesMs = 1_000
/** After this silence TCP asks whether the other end of a connection is still there. */
export const ingressProbeAfterMs = 60_000
/** The first message of a client of TLS, where the proxy reads it itself; a connection with a longer one is closed. */
export const ingressHelloBytes = 32_768
/** Clients whose rates are counted; beyond, those that were not heard for longest are forgotten. */
export const ingressCountedClients = 100_000
/** Passwords that are remembered as right, and names of servers as resolved; beyond, the oldest are looked at anew. */
export const ingressRemembered = 10_000
/** The address of a server for external authentication is asked for again after this time. */
export const ingressResolvedMs = 5_000
/** Such a server has so long for its answer; then the client gets 500. */
export const ingressAuthAnswerMs = 60_000
/** Passwords that wait for their check, in all and of one address; further requests are answered 503. */
export const ingressWaitingPasswords = 256
export const ingressWaitingPasswordsOfOne = 16
/** A longer password is wrong without a check, whose time grows with its length. */
export const ingressPasswordBytes = 256
/** Backends that are tried for one request. */
export const ingressTries = 3
/** Copies of requests (filter RequestMirror) that one proxy thread has under way at a time; beyond, requests are not copied. */
export const ingressCopies = 1_000
/** What a copy may be behind the request itself; one that is slower is given up. */
export const ingressCopyBytes = 1_048_576
/** An answer to a copy, which nobody reads, is waited for so long. */
export const ingressCopyAnswerMs = 30_000
/** A port that was taken is tried again so much later. */
export const ingressRetryMs = 5_000
/** Ingresses that are told when this peer cannot serve them; the others stand in the same log line. */
export const ingressesTold = 10
/** Bytes of a packet where the interface does not say. */
export const ethernetMtu = 1500
/** Bytes that VXLAN adds to a packet. */
export const vxlanOverheadBytes = 50
/** DNS answers over UDP are cut to what the asker takes, and at most to this size, and say so; the asker comes again over TCP. */
export const dnsUdpAnswerBytes = 1232
/** What every asker takes (RFC 1035, 4.2.1). */
export const dnsPlainUdpAnswerBytes = 512
/** Over TCP as well an answer is cut, to what its length can say in two bytes (RFC 1035, 4.2.2). */
export const dnsAnswerBytes = 65_535
/** TCP connections that the DNS server keeps; more are closed. */
export const dnsTcpConnections = 256
/** An idle DNS connection is closed. */
export const dnsTcpIdleMs = 10_000
/** Forwarded questions under way; more are answered SERVFAIL. */
export const dnsForwardsInFlight = 512
/** Names that are followed from one ExternalName Service to the next for one question; there it ends, with what was found. */
export const dnsAliasesMost = 8
/** How old the list of upstream resolvers may be. */
export const dnsUpstreamsFreshMs = 10_000
/** How long one upstream resolver may take before the next is asked. */
export const dnsForwardTimeoutMs = 2_000
/** The same for one that was silent lately while a later one answered. */
export const dnsSilentTimeoutMs = 200
/** After this time such a resolver gets the full timeout again. */
export const dnsSilentKeptMs = 30_000
/** How often a DNS server that is replaced looks whether its forwarded questions are answered. */
export const dnsDrainPollMs = 5
/** How often an upgrade from 0.2.0 looks whether the new DNS server listens. */
export const dnsMovePollMs = 100
/** After this long it logs an error and begins again. The rules of 0.2.0 stay in force. */
export const dnsMoveTimeoutMs = 60_000
/** Answers that the DNS server keeps encoded until something changes; at one more it forgets them all. */
export const dnsRememberedAnswers = 4_096
/** Longer questions are answered anew each time. */
export const dnsRememberedQuestionBytes = 300
/** Time to live of answers from the cluster, in seconds. */
export const dnsTtlSeconds = 5
/** A port of another machine that takes no connection in this time counts as closed, when `shoal doctor` tries it. */
export const wayTimeoutMs = 3_000
/** Connections that the kernel tracks: at least so many, and so many a core. Beyond its own limit it drops new ones. */
export const conntrackEntriesLeast = 131_072
export const conntrackEntriesPerCore = 32_768
/** Least time for which it knows an idle connection, and one that one side has closed. */
export const conntrackEstablishedSeconds = 86_400
export const conntrackCloseWaitSeconds = 3_600
