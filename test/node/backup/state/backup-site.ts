// A cluster's state and a folder of backups, for quick tests of what a backup does with volumes. No API server runs:
// what the client writes to a FakeApi is copied into the state.
import { Readable } from 'node:stream'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FolderPlace } from '../../../../node/backup/places/folder.ts'
import { repositoriesFolder } from '../../../../node/backup/places/marks.ts'
import type { SavingParts } from '../../../../node/backup/state/saving-volumes.ts'
import { createClient } from '../../../../node/client/client.ts'
import type { ApiObject } from '../../../../node/client/types.ts'
import type { Copy } from '../../../../node/copies/model/copies.ts'
import { putJson } from '../../../../node/peer/records.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'

type Resource = 'nodes' | 'persistentvolumes' | 'persistentvolumeclaims' | 'secrets'

const resources: readonly Resource[] = ['nodes', 'persistentvolumes', 'persistentvolumeclaims', 'secrets']

/** Remove it after the test. */
export class BackupSite {
  readonly api = new FakeApi()
  readonly directory = mkdtempSync(join(tmpdir(), 'shoal-backup-site-'))
  readonly place = new FolderPlace(this.directory)
  readonly #agreed = new SingleAgreed(this.api.clock)
  readonly parts: SavingParts = { store: this.#agreed.store, client: createClient(this.api), clock: this.api.clock }

  /** Creates objects. */
  async add(resource: Resource, ...objects: readonly ApiObject[]): Promise<void> {
    for (const object of objects) {
      const { namespace } = object.metadata
      const path = `/api/v1/${namespace === undefined ? '' : `namespaces/${namespace}/`}${resource}`
      const { metadata } = this.api.put(path, object)
      // The API has given it another uid.
      this.api.change(`${path}/${metadata.name}`, () => ({ ...object, metadata: { ...metadata, ...object.metadata } }))
    }
    await this.catchUp()
  }

  /** Copies the objects of the API into the state. */
  async catchUp(): Promise<void> {
    const keyOf = ({ metadata: { namespace, name } }: ApiObject): string =>
      namespace === undefined ? `${name}` : `${namespace}/${name}`
    const writes = resources.flatMap((resource) =>
      this.api
        .all(`/api/v1/${resource}`)
        .map((object) => putJson(`/registry/core/${resource}/${keyOf(object)}`, object)),
    )
    await this.#agreed.commit({ conditions: [], writes })
  }

  /** Writes objects of any kind into the state, by key. */
  async store(objects: { readonly [key: string]: object | number }): Promise<void> {
    const writes = Object.entries(objects).map(([key, object]) => putJson(key, object))
    await this.#agreed.commit({ conditions: [], writes })
  }

  /** Puts the file of a snapshot into the place. */
  async hold({ repository, id }: Pick<Copy, 'repository' | 'id'>): Promise<void> {
    await this.place.save(`${repositoriesFolder}/${repository}/snapshots/${id}`, Readable.from([]))
  }

  remove(): void {
    rmSync(this.directory, { recursive: true })
  }
}
