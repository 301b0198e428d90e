import { useSyncExternalStore } from 'react'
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

const onMove = (moved: () => void): (() => void) => {
  addEventListener('hashchange', moved)
  return () => removeEventListener('hashchange', moved)
}

export const usePlace = (): Place =>
  Place.parse(Object.fromEntries(new URLSearchParams(useSyncExternalStore(onMove, () => location.hash.slice(1)))))
