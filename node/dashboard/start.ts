// Loads the page. Browsers remember a module that did not arrive, so the way to try again is to load everything anew:
// three times by itself, then when the reader wants it.
const key = 'attempts'
const mostAttempts = 3
const pauseMs = 1_500

import('./main.ts').then(
  () => sessionStorage.removeItem(key),
  (error: unknown) => {
    const attempts = Number(sessionStorage.getItem(key) ?? 0) + 1
    sessionStorage.setItem(key, String(attempts))
    if (attempts <= mostAttempts) {
      setTimeout(() => location.reload(), pauseMs * attempts)
      return
    }
    sessionStorage.removeItem(key)
    const why = document.createElement('p')
    why.textContent = error instanceof Error ? error.message : String(error)
    document.querySelector('.arriving')?.append(why)
  },
)
