import { mapRows, migration } from '../../../streams/store.js'
import type { State } from '../../../examples/tickets/app.js'
import { runReplica } from '../../../examples/tickets/replica.js'
import { settingsOf } from '../../../examples/tickets/settings.js'
import { version2 } from '../../../examples/tickets/version2.js'
import { placeOf } from '../../../examples/tickets/box.js'

/* A replica of examples/tickets. With the argument `broken`, its migration forgets that past shows have no seats. */

const broken = migration<State, State>(({ box }) => ({
  box: { ...box, bookings: mapRows(box.bookings, (row) => ({ ...row, place: placeOf(box.seats.get(`${row.show}.${row.seat}`)!.number) })) },
}))

await runReplica(settingsOf(process.env), process.argv[2] === 'broken' ? { ...version2, migrations: { 2: broken } } : undefined)
