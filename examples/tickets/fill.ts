import { addShow } from './admin.js'
import type { Settings } from './settings.js'

/** A reducer runs to its end while heartbeats wait. So each command is small, and only a few are in flight. */
const [seatsPerShow, showsInFlight] = [50, 10]
const batch = seatsPerShow * showsInFlight
const titles = ['Hamlet', 'Die Zauberflöte', 'Чайка', '牡丹亭']

/** Imports past shows with `count` bookings, a hundred for each guest. A second run skips the shows that are there. */
export const fill = async (settings: Settings, count: number): Promise<void> => {
  const guests = Math.ceil(count / 100)
  const importFrom = (first: number): Promise<void> => {
    const number = first / seatsPerShow
    const owners = Array.from({ length: Math.min(seatsPerShow, count - first) }, (_, i) => `guest-${((first + i) % guests) + 1}`)
    return addShow(settings, '/imports', { id: `past-${number}`, title: titles[number % titles.length], owners })
  }
  for (let done = 0; done < count; done += batch) {
    if (done > 0 && done % 50_000 === 0) console.log(`${done} of ${count}`)
    const firsts = Array.from({ length: showsInFlight }, (_, i) => done + i * seatsPerShow)
    await Promise.all(firsts.filter((first) => first < count).map(importFrom))
  }
  console.log(`Filled with ${count} bookings. Log in as guest-1 to see some.`)
}
