/**
 * Keeps the persistent state of a lab's Raft (Figure 2, "persistent state") and the service's snapshot. It is
 * synchronous: when `save` returns, both are stored together.
 */
export interface Persister {
  /** The last saved state, unchanged; empty if there is none. */
  readRaftState(): Uint8Array
  /** The last saved snapshot. */
  readSnapshot(): Uint8Array
  /** The length of the last saved state, in bytes. */
  raftStateSize(): number
  /**
   * Replaces both. The next call may pass the same memory with other bytes in `raftState`, so copy it if you keep or
   * return it. Nothing ever writes to a snapshot.
   */
  save(raftState: Uint8Array, snapshot: Uint8Array): void
}

/**
 * A `Persister` in memory.
 *
 * @example
 * const former: MemoryPersister = memoryPersister(Uint8Array.of(1))
 * const later = former.copy()
 * former.save(Uint8Array.of(1, 2), new Uint8Array(0))
 * console.log(later.raftStateSize()) // 1
 */
export interface MemoryPersister extends Persister {
  /**
   * A second persister with the same contents. Give it to a server after a crash: its former self may still save to
   * this one.
   */
  copy(): MemoryPersister
}

const nothing = new Uint8Array(0)

/**
 * A persister in memory, empty at first.
 *
 * @example
 * const persister = memoryPersister()
 * persister.save(Uint8Array.of(1, 2), new Uint8Array(0))
 * console.log(persister.raftStateSize()) // 2
 */
export const memoryPersister = (raftState: Uint8Array = nothing, snapshot: Uint8Array = nothing): MemoryPersister => {
  let saved = { raftState, snapshot }
  return {
    readRaftState: () => saved.raftState.slice(),
    readSnapshot: () => saved.snapshot,
    raftStateSize: () => saved.raftState.length,
    save: (raftState, snapshot) => {
      saved = { raftState, snapshot }
    },
    copy: () => memoryPersister(saved.raftState.slice(), saved.snapshot),
  }
}
