import type { Operators } from '../../streams/testing/scenario/check.js'
import { composing } from './composing.js'
import { disks } from './disks.js'
import { streams } from './streams.js'
import { timers } from './timers.js'

/** The operators of `.marbles` files, and the values of their letters. docs/inside/marbles.md explains both. */
export const operators: Operators = { ...timers, ...disks, ...streams, ...composing }
