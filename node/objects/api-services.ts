// The API's own Services: what they are called.

/** The Service by which Pods reach the API. */
export const apiService = { namespace: 'default', name: 'kubernetes' } as const

/**
 * The Service by which clients outside reach the API of whichever peer lives. It is made when there is an address pool.
 * People may ask for an address in its spec, or make it a ClusterIP Service to have none.
 */
export const apiBalancer = { namespace: 'kube-system', name: 'shoal-api' } as const
