// A cluster CA with a serving and a client certificate, for tests of servers.
import { createAuthority, createPrivateKeyPem, type KeyedCertificate } from '../../../node/identity/ca.ts'
import { createCsr, issueCertificate, issueClient, nodeClientRequest, servingRequest } from '../../../node/identity/certificates.ts'
import { rootCommandId } from '../../../node/identity/credentials.ts'

export interface TestCertificates {
  readonly ca: string
  readonly server: { readonly certificate: string; readonly key: string; readonly ca: string }
  readonly admin: { readonly cert: string; readonly key: string; readonly ca: string }
  /** That of a command which root runs on a node. Unlike `admin`, it cannot be revoked, so kubelets do not have it reviewed. */
  readonly root: { readonly cert: string; readonly key: string; readonly ca: string }
  /** A user's certificate of the same CA. */
  readonly user: { readonly cert: string; readonly key: string; readonly ca: string }
  /** That with which a machine of this name and peer id speaks to others. */
  readonly machine: (name: string, peer: string) => Promise<{ readonly cert: string; readonly key: string; readonly ca: string }>
}

/** A new key and its certificate, for people. */
export async function issueAdministrator(authority: KeyedCertificate, commonName: string, nowMs: number): Promise<KeyedCertificate> {
  const privateKey = createPrivateKeyPem()
  return { certificate: await issueClient(authority, commonName, await createCsr(privateKey), nowMs), privateKey }
}

/** Makes them for now; `localhost` and 127.0.0.1 are among the server's names. */
export async function testCertificates(): Promise<TestCertificates> {
  const nowMs = Date.now()
  const authority = await createAuthority('test', nowMs)
  const ca = authority.certificate
  const serverKey = createPrivateKeyPem()
  const server = await issueCertificate(authority, servingRequest('n1', ['127.0.0.1'], await createCsr(serverKey)), nowMs)
  const admin = await issueAdministrator(authority, 'admin', nowMs)
  const root = await issueClient(authority, 'admin', await createCsr(admin.privateKey), nowMs, undefined, rootCommandId)
  const userKey = createPrivateKeyPem()
  const user = await issueCertificate(authority, { commonName: 'jane', organizations: ['dev'], names: [], days: 1, usage: 'client', csr: await createCsr(userKey) }, nowMs)
  return {
    ca,
    server: { certificate: server, key: serverKey, ca },
    admin: { cert: admin.certificate, key: admin.privateKey, ca },
    root: { cert: root, key: admin.privateKey, ca },
    user: { cert: user, key: userKey, ca },
    machine: async (name, peer) => {
      const key = createPrivateKeyPem()
      return { cert: await issueCertificate(authority, nodeClientRequest(name, peer, await createCsr(key)), nowMs), key, ca }
    },
  }
}
