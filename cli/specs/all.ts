import type { CommandSpec } from '../command.js'
import { keys } from './keys.js'
import { labSpec } from './lab.js'
import { operating } from './operating.js'
import { servers } from './servers.js'
import { drawSpec, simSpec } from './sim.js'
import { concurrency } from './concurrency.js'
import { store } from './store.js'
import { users } from './users.js'

/** Every command, in the order of `rxraft --help`. */
export const specs: ReadonlyArray<CommandSpec> = [
  ...servers,
  ...keys,
  ...concurrency,
  ...users,
  ...store,
  ...operating,
  simSpec,
  drawSpec,
  labSpec,
]
