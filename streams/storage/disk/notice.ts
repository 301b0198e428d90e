import { BehaviorSubject, EMPTY, type Observable } from 'rxjs'
import type { Condition } from '../../../src/raft/conditions.js'

/** Something that the operator of a server should know about its data directory. The server goes on. */
export interface DiskNotice {
  /**
   * What has happened:
   *
   *  - `NotRemoved`: a file that is not needed any more could not be removed. It is tried again with the next snapshot,
   *    and at the next start;
   *  - `IdentityDamaged`: one of the two files that name the server was damaged. It is written again from the other
   *    one;
   *  - `Full`: the disk has no space. The server waits for it, and goes on by itself. If it leads, let another one
   *    lead;
   *  - `NoFileLeft`: the process may open no more files. The disk waits until others are closed;
   *  - `Progress`: a store on the disk is being copied or built, and that takes longer than a second;
   *  - `SnapshotRefused`: a leader's snapshot was damaged, or could not be checked. The server keeps its store, and
   *    gets another one.
   */
  readonly _tag: 'NotRemoved' | 'IdentityDamaged' | 'Full' | 'NoFileLeft' | 'Progress' | 'SnapshotRefused'
  readonly message: string
}

export type Notify = (notice: DiskNotice) => void

const noticeTags = { DiskFull: 'Full', NoRoomForSnapshot: 'Full', NoFileDescriptors: 'NoFileLeft' } as const

/** The waits are kept beside their notices, because programs get those as plain data. */
const waits = new WeakMap<DiskNotice, Observable<Condition>>()

/** Says that the disk now waits for room or for files. Call the result when that wait has ended. */
export const notifyOfWait = (notify: Notify, _tag: keyof typeof noticeTags, message: string): (() => void) => {
  const notice = { _tag: noticeTags[_tag], message }
  const wait$ = new BehaviorSubject<Condition>({ _tag, message })
  waits.set(notice, wait$)
  notify(notice)
  return () => wait$.complete()
}

/** Emits the condition of a disk that waits, and completes with the wait. It is empty for any other notice. */
export const conditionBehind = (notice: DiskNotice): Observable<Condition> => waits.get(notice) ?? EMPTY
