import { addShow } from './admin.js'
import type { Settings } from './settings.js'

/** A reducer runs to its end while heartbeats wait. So each command is small, and the next one waits for its answer. */
const batch = 250
const titles = ['Hamlet', 'Die Zauberflöte', 'Чайка', '牡丹亭']

/** Imports past shows with `count` bookings, a hundred for each guest. A second run skips the shows that are there. */
export const fill = async (settings: Settings, count: number): Promise<void> => {
  const guests = Math.ceil(count / 100)
  for (let done = 0; done < count; done += batch) {
    const number = done / batch
    const owners = Array.from({ length: Math.min(batch, count - done) }, (_, i) => `guest-${((done + i) % guests) + 1}`)
    await addShow(settings, '/imports', { id: `past-${number}`, title: titles[number % titles.length], owners })
    if ((done + batch) % 50_000 === 0) console.log(`${done + owners.length} of ${count}`)
  }
  console.log(`Filled with ${count} bookings. Log in as guest-1 to see some.`)
}
