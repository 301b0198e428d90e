import type { ObservableInput } from 'rxjs'
import type { Configuration } from '../../src/raft/state/configuration.js'
import type { OpenStorage, Storage } from './storage.js'

/**
 * The members with which a group begins: the names of its voters, or a configuration. If the configuration names the
 * data directories of all, a majority elects the first leader; otherwise that takes every vote. A group that begins
 * without members waits until a leader of the group calls it, like a server after `bootstrapToJoin`.
 */
export type Founders = ReadonlyArray<string> | Configuration

/**
 * A storage with a separate storage for each group of a host. `memoryStorage` is one; what it is by itself is the
 * storage of group 0.
 */
export interface HostStorage {
  /**
   * The storage of a group. Opening it makes it, if there is none and `founders` are given; without them it fails with
   * `NotBootstrapped`. Founders count once: after `remove`, a group begins without members.
   */
  group(group: number, founders?: Founders): Storage
  /** Emits the numbers of the groups that have a storage now, ascending. */
  groups(): ObservableInput<ReadonlyArray<number>>
  /**
   * Deletes what a group has stored, and remembers that it was here. Completes when that would survive a power loss.
   * Fails with `Locked` while a server has it open. Each machine has a storage for group 0, so an empty one takes its
   * place.
   */
  remove(group: number): ObservableInput<never>
  /**
   * Replaces the storage of a group by that of a new server with these members, which `fill` makes from the former one.
   * After a crash there is either the former one or all of the new one. Fails with `Locked` while a server has it open.
   */
  replace?(group: number, configuration: Configuration, fill: Fill): ObservableInput<never>
}

/** Copies the data that is to be kept from the former storage into the new storage. */
export type Fill = (made: OpenStorage, former: OpenStorage) => ObservableInput<never>
