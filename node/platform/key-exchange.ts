// How our TLS servers agree on a key with a client. Left to itself, OpenSSL 3.5 answers a client that begins with
// X25519, as all programs in Go up to 1.23 do, by asking it to begin again with P-384: a round trip more, and 5 ms of
// processor time instead of 2. Clients in Go 1.19.6 to 1.20 fail there when they resume a session. Source:
// tls.createSecureContext, `ecdhCurve`; golang/go issue 59424.

/** Groups that a server takes, the best first; for the option `ecdhCurve`. */
export const keyExchange = 'X25519MLKEM768:X25519:P-256:P-384'
