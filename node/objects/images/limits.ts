// Bounds of uploaded images, which the command and the cluster both keep.

/** Processors in one image; an image with more is refused. */
export const imageVariants = 8
/** Layers for one processor: overlayfs mounts no more. An image with more is refused. */
export const variantLayers = 127
/** Index, manifests and configurations of one image together; an image with more is refused. */
export const imageDocumentsChars = 1024 * 1024
/** Of a layer in one request, before it is compressed; a longer piece is refused. */
export const layerPieceBytes = 2 * 1024 * 1024
/** So many full peers keep an image that no registry has. */
export const imageCopies = 2
