import { it } from '@jest/globals'
import * as store from 'rxraft/store'
import * as testing from 'rxraft/testing'
import { kits } from './kits.mjs'
import { simulated } from './simulated.cjs'

kits(it)
it('an application is simulated', () => simulated(store, testing), 60_000)
