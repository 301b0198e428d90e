import { enablePatches } from 'immer'
import { once } from './once.js'

/** Loads immer's plugin for patches. Outside production, each call of `enablePatches` keeps a copy of it. */
export const loadPatches = /* @__PURE__ */ once(enablePatches)
