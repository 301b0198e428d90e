import { enablePatches } from 'immer'
import { once } from './once.js'

/** Loads immer's plugin for patches. Outside production, each call of `enablePatches` itself keeps a copy of the plugin. */
export const loadPatches = /* @__PURE__ */ once(enablePatches)
