// The address of one backup of the policy, which must lead to the same bucket without the policy's variables.
import { deepEqual, equal } from 'node:assert/strict'
import { bucketAccess } from '../../../../node/backup/places/access.ts'
import { backupAddress } from '../../../../node/backup/policy/listing.ts'

const keys = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret' }

describe('backup / address of a backup', () => {
  it('names the server and region of a bucket, and no credentials', async () => {
    const policies = [
      {
        to: 's3://b/home/',
        AWS_ENDPOINT_URL: 'https://s3.eu-central-003.backblazeb2.com',
        AWS_REGION: 'eu-central-003',
      },
      { to: 's3://b/home?endpoint=http://nas:9000', AWS_ENDPOINT_URL: 'http://nas:9000', AWS_REGION: 'us-east-1' },
      { to: 's3://b/home', AWS_ENDPOINT_URL: 'https://s3.eu-west-1.amazonaws.com', AWS_REGION: 'eu-west-1' },
    ]
    for (const policy of policies) {
      const address = backupAddress({ ...policy, ...keys }, 'a.backup')
      const wanted = await bucketAccess(policy.to, { ...policy, ...keys })
      deepEqual(await bucketAccess(address, keys), { ...wanted, prefix: 'home/a.backup/' })
      equal(address.includes('secret'), false)
    }
  })
})
