// Text that somebody has typed and not saved: whoever leaves is asked first, whether by a link, by the browser's
// buttons or by closing the page.
import { useLayoutEffect } from 'preact/hooks'
import { ask } from './parts/asking.ts'

let isUnsaved = false

const question = {
  title: 'Leave without saving?',
  text: 'What you have typed here is lost.',
  action: 'Leave',
  danger: true,
} as const

/** For a component with a text: asks whoever leaves while `changed`. */
export function useUnsaved(changed: boolean): void {
  useLayoutEffect(() => {
    isUnsaved = changed
    const hold = (event: Event): void => {
      if (isUnsaved) event.preventDefault()
    }
    addEventListener('beforeunload', hold)
    return () => {
      isUnsaved = false
      removeEventListener('beforeunload', hold)
    }
  }, [changed])
}

/** Leaves at once if nothing would be lost, else when the reader agrees. Answers whether it has. */
export function leave(go: () => void): boolean {
  if (!isUnsaved) {
    go()
    return true
  }
  ask({
    ...question,
    run: () => {
      isUnsaved = false
      go()
      return Promise.resolve('Nothing was saved')
    },
  })
  return false
}
