import { merge, type Observable } from 'rxjs'
import type { DueEvent } from 'rxraft/store'
import type { AppStore } from './app.ts'
import { box } from './box.ts'
import type { SendMail } from './mail.ts'

/** What follows from the times in the bookings. Every replica subscribes, and the leader does the work. */
export const jobs = (store: Pick<AppStore, 'due'>, send: SendMail): Observable<DueEvent> =>
  merge(
    store.due('expire', { rows: (state) => state.box.bookings, at: 'expiresAt', work: ({ id }) => box.expired(id) }),
    store.due('confirm', {
      rows: (state) => state.box.bookings,
      at: 'mailAt',
      concurrency: 8,
      work: async ({ id, row, key, signal }) => {
        await send({ to: row.owner, text: `Seat ${row.seat} for ${row.title} is yours. Your booking is ${id}.` }, { key, signal })
        return box.confirmed(id)
      },
    }),
  )
