// Two users and two sites, for guards that cache something. A key that lacks the user or the site goes unnoticed with
// only one of either.
import { deepEqual } from 'node:assert/strict'

/** Each user may enter one site. A site is whatever a guard protects: a host, a namespace, an audience. */
export const tenants = [
  { user: 'ann', site: 'shop' },
  { user: 'bob', site: 'blog' },
] as const

/** One of them. */
export type Tenant = (typeof tenants)[number]

/** Makes something for each tenant, to be found by the user or by the site. */
export async function forTenants<T>(
  make: (tenant: Tenant) => T | Promise<T>,
): Promise<Record<Tenant['user' | 'site'], T>> {
  const [ann, bob] = [await make(tenants[0]), await make(tenants[1])]
  return { ann, shop: ann, bob, blog: bob }
}

/** Asserts that each user enters only their own site: while all checks are under way, and after each other check. */
export async function assertSeparate(
  enters: (user: Tenant['user'], site: Tenant['site']) => Promise<boolean>,
): Promise<void> {
  const visits = tenants.flatMap((own) =>
    tenants.map(({ site }) => async () => {
      const visit = `${own.user} enters ${site}`
      deepEqual({ [visit]: await enters(own.user, site) }, { [visit]: site === own.site })
    }),
  )
  await Promise.all(visits.map((visit) => visit()))
  for (const earlier of visits) {
    for (const later of visits) {
      await earlier()
      await later()
    }
  }
}
