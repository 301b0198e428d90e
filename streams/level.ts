/**
 * rxraft/level: a storage in a LevelDB database. It needs the package `classic-level` beside this one.
 *
 * @module rxraft/level
 */
export { levelStorage } from './storage/level/levelStorage.js'
