import { addShows } from './admin.ts'
import type { Settings } from './settings.ts'

/** A reducer runs to its end while heartbeats wait. So each command is small, and only a few are in flight. */
const [seatsPerShow, showsPerProcess, processes] = [250, 500, 2]
const titles = ['Hamlet', 'Die Zauberflöte', 'Чайка', '牡丹亭']

/** Imports past shows with `count` bookings, a hundred for each guest. A second run skips the shows that are there. */
export const fill = async (settings: Settings, count: number): Promise<void> => {
  const [guests, shows] = [Math.ceil(count / 100), Math.ceil(count / seatsPerShow)]
  const showAt = (number: number): object => {
    const first = number * seatsPerShow
    const owners = Array.from({ length: Math.min(seatsPerShow, count - first) }, (_, i) => `guest-${((first + i) % guests) + 1}`)
    return { id: `past-${number}`, title: titles[number % titles.length], owners }
  }
  const importFrom = (first: number): Promise<void> =>
    addShows(
      settings,
      'box/imported',
      Array.from({ length: Math.min(showsPerProcess, shows - first) }, (_, i) => showAt(first + i)),
    )
  for (let done = 0; done < shows; done += showsPerProcess * processes) {
    if (done > 0) console.log(`${done * seatsPerShow} of ${count}`)
    const firsts = Array.from({ length: processes }, (_, i) => done + i * showsPerProcess)
    await Promise.all(firsts.filter((first) => first < shows).map(importFrom))
  }
  console.log(`Filled with ${count} bookings. Log in as guest-1 to see some.`)
}
