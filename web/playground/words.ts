import type { Deed } from '../../streams/testing/playground/script.js'

/** What is done, in words. */
export const describeDeed = (deed: Deed, detail = ''): string => {
  switch (deed) {
    case 'cut':
      return detail === '' ? 'cut off' : `cut from ${detail}`
    case 'heal':
      return detail === '' ? 'heal its links' : `heal its link to ${detail}`
    case 'slow':
      return `its disk takes ${detail} ms`
    case 'wipe':
      return 'wipe its disk'
    case 'lead':
      return 'make it lead'
    case 'propose':
      return `propose ${detail}`
    default:
      return deed
  }
}
