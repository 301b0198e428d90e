import type { StorageError } from '../storage.js'

export const isStorageError = (error: unknown): error is StorageError => typeof error === 'object' && error !== null && '_tag' in error

export const damagedIn =
  (name: string) =>
  (what: string): StorageError => ({
    _tag: 'Corrupt',
    message: `The database ${name} is damaged: ${what}. Nothing was changed. Delete it, and replace this server in its cluster as one with an empty disk.`,
  })

export const laterIn = (name: string): StorageError => ({
  _tag: 'Unsupported',
  message: `A later version of rxraft wrote the database ${name}. Use that version.`,
})
