import type { StorageError } from './storage.js'

/** The errors of a storage with several groups. */
export const noGroup = (group: number): StorageError => ({
  _tag: 'NotBootstrapped',
  message: `Group ${group} was never here: name the members with which it begins, or [] if it joins a group that runs.`,
})

export const isOpenGroup = (group: number): StorageError => ({
  _tag: 'Locked',
  message: `Group ${group} is in use: close its server first.`,
})
