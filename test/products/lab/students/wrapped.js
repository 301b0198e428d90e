// The Raft of the package under another name. It leaves out the options, so it runs on the clock that it finds.
import { make as makeRaft } from 'rxraft/lab'

export const make = (peers, me, persister, applyCh) => makeRaft(peers, me, persister, applyCh)
