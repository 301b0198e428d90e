import { fromEvent, map } from 'rxjs'
import type { Path } from '../../streams/replica/admin/dashboard.js'
import { type Query, useLatest } from './api.js'

/* The fragment says what the page shows, so each row has a link, and a browser's Back button works. */

export interface Place {
  readonly view: string
  readonly path: Path
  readonly query: Query
}

export const linkTo = (view: string, query: Query = {}, path: Path = []): string => {
  const keys = path.map((key) => `/${encodeURIComponent(JSON.stringify(key).slice(1, -1))}`)
  return `#${view}${keys.join('')}?${new URLSearchParams(query)}`.replace(/\?$/, '')
}

export const dataAt = (path: Path, query: Query = {}): string => linkTo('data', query, path)

/** Keys have JSON's escapes, because a URL cannot hold half of a surrogate pair. A typed key may have none. */
const keyIn = (text: string): string => {
  try {
    return JSON.parse(`"${decodeURIComponent(text)}"`) as string
  } catch {
    return text
  }
}

export const usePlace = (): Place => {
  useLatest(() => fromEvent(window, 'hashchange').pipe(map((_, count) => count)), [])
  const [route = '', query] = location.hash.slice(1).split('?')
  const [view = '', ...keys] = route.split('/')
  return { view, path: keys.map(keyIn), query: Object.fromEntries(new URLSearchParams(query)) }
}
