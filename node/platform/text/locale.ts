// The locale of the programs whose output Shoal reads: untranslated messages, and numbers with a decimal point.

/** This process's environment in the C locale. Some versions of uutils look only at LANG. */
export const inCLocale = (): NodeJS.ProcessEnv => ({ ...process.env, LC_ALL: 'C', LANG: 'C' })
