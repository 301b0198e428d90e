import { useLayoutEffect, useSyncExternalStore } from 'react'
import { z } from 'zod'
import { Status } from '../app.ts'

/** What a tab shows. It is in the URL, so links and the back button work. */
const Place = z.object({
  team: z.string().optional(),
  issue: z.string().optional(),
  status: Status.catch('todo'),
  assignee: z.string().nullable().default(null),
})
export type Place = z.infer<typeof Place>

export const linkTo = (place: Partial<Place>): string =>
  `#${new URLSearchParams(Object.entries(place).flatMap(([name, value]) => (value ? [[name, value]] : []))).toString()}`

const placeAt = (hash: string): Place => Place.parse(Object.fromEntries(new URLSearchParams(hash.slice(1))))

/** How far the user has scrolled at each place that they have left. */
const scrolled = new Map<string, number>()
history.scrollRestoration = 'manual'
addEventListener('hashchange', ({ oldURL }) => scrolled.set(linkTo(placeAt(new URL(oldURL).hash)), scrollY))

const onMove = (moved: () => void): (() => void) => {
  addEventListener('hashchange', moved)
  return () => removeEventListener('hashchange', moved)
}

export const usePlace = (): Place => {
  const place = placeAt(useSyncExternalStore(onMove, () => location.hash))
  const link = linkTo(place)
  useLayoutEffect(() => {
    scrollTo(0, scrolled.get(link) ?? 0)
  }, [link])
  return place
}
