import * as rxjs from 'rxjs'
import * as rxraft from 'rxraft'
import * as stores from 'rxraft/store'
import * as testing from 'rxraft/testing'
import * as vitest from 'vitest'
import { setups } from './setups.cjs'

setups({ ...vitest, timers: vitest.vi }, { rxraft, stores, testing, rxjs })
