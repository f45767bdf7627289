// When an image is pulled if its container or volume does not say. Source: Kubernetes concepts, Images (default image
// pull policy).

// The grammar of an image's reference: `registry:5000/folder/name:tag@digest`. Source: the OCI distribution
// specification.
const host = '(?:[a-zA-Z0-9]+(?:(?:\\.|-+)[a-zA-Z0-9]+)*|\\[[a-fA-F0-9:]+\\])(?::\\d+)?'
const part = '[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*'
const imageReference = new RegExp(
  `^(?<name>(?:${host}/)?${part}(?:/${part})*)(?::(?<tag>\\w[\\w.-]{0,127}))?(?<digest>@sha(?:256|384|512):[a-f0-9]{64,128})?$`,
)
const imageNameMost = 255
const imageId = /^[a-f0-9]{64}$/

/** `Always` for images that are tagged `latest`, or have neither tag nor digest. */
export function defaultPullPolicy(image: string): string {
  if (imageId.test(image)) return 'IfNotPresent'
  const { name, tag, digest } = imageReference.exec(image)?.groups ?? {}
  const isLatest =
    name !== undefined &&
    name.length <= imageNameMost &&
    (tag === 'latest' || (tag === undefined && digest === undefined))
  return isLatest ? 'Always' : 'IfNotPresent'
}
