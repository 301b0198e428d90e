import type { StorageConformance } from '../../../streams/testing/conformance/storageConformance.js'

export const database: () => string
export const makeAs: (name: string, version: number) => Promise<void>
/** A record that becomes `undefined` is deleted. */
export const edit: (name: string, place: string, change: (record: Uint8Array) => Uint8Array | undefined) => Promise<void>
export const inIndexedDb: (cluster: ReadonlyArray<string>) => StorageConformance
