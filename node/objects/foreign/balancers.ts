// The load balancers that come with k3s clusters, by a Service's loadBalancerClass. Their classes are chosen freely,
// and nearly always contain the program's name. Pure.
import { ownBalancerClass } from '../services/load-balancer.ts'

const all = [
  { ofClass: /metallb/i, image: /metallb[/-]controller/ },
  { ofClass: /kube-?vip/i, image: /kube-vip/ },
  { ofClass: /servicelb|svccontroller|klipper/i, image: /klipper-lb/ },
]

/** Fits the names of the images of a class's load balancer; undefined if it is none of these. */
export const balancerImageOf = (balancerClass: string): RegExp | undefined =>
  all.find(({ ofClass }) => ofClass.test(balancerClass))?.image

/** The class cannot be changed once it is set. */
export const foreignClassRemedy = `To have Shoal assign one, create the Service with no class or ${ownBalancerClass}.`
