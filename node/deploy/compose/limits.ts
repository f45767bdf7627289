// How much a project may have. Beyond each limit it is refused, with the file and the line.

/** Of a compose file, an env file or a Dockerfile. */
export const maxTextBytes = 2 * 1024 * 1024

/** Values of one compose file, counted with all that its aliases repeat. */
export const maxValues = 200_000

/** A long text counts as one more value for every so many characters. */
export const charactersPerValue = 100

/** Characters that are parsed again, over all attempts, for lines that are indented less than YAML allows. */
export const maxReparsedLength = 16 * 1024 * 1024

/** Of mappings and lists in each other, and of variables in the defaults of others. */
export const maxDepth = 64

/** Of one value with its variables replaced. Linux starts no program with a longer argument or variable. */
export const maxValueLength = 128 * 1024

/**
 * The work of reading a Dockerfile: the characters that its variables expand to, and for each instruction the size of
 * its stage so far. This allows a stage with about 2,000 `ENV` instructions.
 */
export const maxDockerfileWork = 2_000_000

/** Files that are read through `include` and `extends`. */
export const maxComposeFiles = 200

/** Of one range of ports. */
export const maxPortsInRange = 1024

/**
 * Of a config or a secret: a ConfigMap takes 1 MiB. A bound file or folder beyond this, or the next limit, travels in
 * an image.
 */
export const maxBoundBytes = 1024 * 1024

/** Files and folders in a bound folder. */
export const maxBoundEntries = 500
