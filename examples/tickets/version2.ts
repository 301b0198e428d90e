import { type App, mapRows, migration } from 'rxraft/store'
import { app, type State } from './app.ts'
import { placeOf } from './box.ts'

const withPlaces = migration<State, State>(({ box, ...others }) => ({
  ...others,
  box: { ...box, bookings: mapRows(box.bookings, (booking) => ({ ...booking, place: placeOf(booking.seat) })) },
}))

/** In version 2, a ticket names the row of its seat. Commands mean the same as before, so those of old pages count. */
export const version2: App<typeof app.slices> = {
  ...app,
  version: 2,
  migrations: { 2: withPlaces },
  commandMigrations: { 2: (command) => command },
}
