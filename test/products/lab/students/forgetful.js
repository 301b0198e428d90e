// It begins each run with an empty disk: what was committed is lost in a crash.
import { make as makeRaft, memoryPersister } from 'rxraft/lab'

export const make = (peers, me, _persister, applyCh, options) => makeRaft(peers, me, memoryPersister(), applyCh, options)
