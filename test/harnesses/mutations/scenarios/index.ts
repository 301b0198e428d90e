import { activation } from './activation.js'
import { applications, replicatedStore } from './application.js'
import { idleArchive, twoClusters } from './archiveWriters.js'
import { autopilotRules, replicas } from './autopilot.js'
import { byHand, membersByHand } from './byHand.js'
import { applyCh, droppedWrite } from './applyCh.js'
import { calls } from './calls.js'
import { commandLine } from './commandLine.js'
import { onCall } from './onCall.js'
import { copies } from './copies.js'
import { demotedLeader } from './demotedLeader.js'
import { differingReplica } from './differingReplica.js'
import { disk } from './disk.js'
import { dividing } from './dividing.js'
import { divisions } from './divisions.js'
import { dueRows } from './dueRows.js'
import { staleJobs } from './staleJobs.js'
import { poisonRows } from './poisonRows.js'
import { ended } from './ended.js'
import { fastReads } from './fastReads.js'
import { formerAnswers } from './formerAnswers.js'
import { formerLife } from './formerLife.js'
import { halfSnapshot } from './halfSnapshot.js'
import { distantWrites } from './distantWrites.js'
import { handOvers } from './handOvers.js'
import { heavyChanges } from './heavyChanges.js'
import { hungMachines } from './hungMachines.js'
import { idempotencyKeys } from './idempotencyKeys.js'
import { initialFields } from './initialFields.js'
import { safeDefaults } from './safeDefaults.js'
import { commitNotices } from './commitNotices.js'
import { secondService } from './secondService.js'
import { incarnations } from './incarnations.js'
import { lateAnswers } from './lateAnswers.js'
import { formerLeader } from './formerLeader.js'
import { lateBytes, lostVotes } from './lateOrLost.js'
import { leases } from './leases.js'
import { lostDisks } from './lostDisks.js'
import { lostPromotion } from './lostPromotion.js'
import { marbles } from './marbles.js'
import { olderCopy } from './olderCopy.js'
import { realDisk } from './realDisk.js'
import { reducers } from './reducers.js'
import { removals } from './removals.js'
import { overlappingWork } from './overlappingWork.js'
import { ownSinks } from './ownSinks.js'
import { plannedChanges } from './plannedChanges.js'
import { deployedScan, replicatedScan, scanCodecs, scanPartialStates, scanKeys, scanReducers, scanSchemas } from './replicatedScan.js'
import { tieBreaker } from './tieBreaker.js'
import { retention } from './retention.js'
import type { Scenario } from './scenario.js'
import { formerLeaders, service } from './service.js'
import { shardMoves } from './shardMoves.js'
import { shardRouter } from './shardRouter.js'
import { shards } from './shards.js'
import { shardUsers } from './shardUsers.js'
import { spoiledMap } from './spoiledMap.js'
import { shortLife } from './shortLife.js'
import { simulator } from './simulator.js'
import { slowClusters } from './slowClusters.js'
import { store } from './store.js'
import { storeKeys } from './storeKeys.js'
import { stranger } from './stranger.js'
import { streams } from './streams.js'
import { successors } from './successors.js'
import { sweeps } from './sweeps.js'
import { restoredDisks, revertedMachines } from './putBack.js'
import { twoHistories } from './twoHistories.js'
import { unknownVoter } from './unknownVoter.js'
import { pageBans, pageConnections, pageCrowds, pageDatabases, pageSteps } from './pages.js'
import { busyLoops, lastingFaults, slowSyncs } from './lastingFaults.js'
import { walks } from './walks.js'
import { killedLeaders } from './killedLeaders.js'
import { damagedImage, fedFollower, storeImage } from './images.js'
import { packedStore } from './packedStore.js'

/** The scenarios, cheapest first. */
export const scenarios: ReadonlyArray<Scenario> = [
  store,
  sweeps,
  packedStore,
  storeImage,
  damagedImage,
  fedFollower,
  shards,
  divisions,
  formerAnswers,
  formerLife,
  fastReads,
  halfSnapshot,
  incarnations,
  marbles,
  leases,
  ended,
  calls,
  applyCh,
  droppedWrite,
  lateAnswers,
  successors,
  commitNotices,
  hungMachines,
  removals,
  unknownVoter,
  lostPromotion,
  demotedLeader,
  walks,
  shortLife,
  disk,
  byHand,
  membersByHand,
  lostDisks,
  olderCopy,
  copies,
  twoHistories,
  restoredDisks,
  revertedMachines,
  stranger,
  streams,
  replicatedScan,
  plannedChanges,
  overlappingWork,
  deployedScan,
  tieBreaker,
  scanCodecs,
  scanPartialStates,
  scanKeys,
  scanSchemas,
  scanReducers,
  differingReplica,
  killedLeaders,
  initialFields,
  safeDefaults,
  secondService,
  heavyChanges,
  handOvers,
  distantWrites,
  pageSteps,
  pageConnections,
  pageDatabases,
  pageCrowds,
  pageBans,
  dueRows,
  staleJobs,
  poisonRows,
  retention,
  idleArchive,
  twoClusters,
  reducers,
  activation,
  commandLine,
  onCall,
  ...applications,
  ownSinks,
  autopilotRules,
  lastingFaults,
  slowSyncs,
  busyLoops,
  shardUsers,
  shardRouter,
  spoiledMap,
  shardMoves,
  dividing,
  simulator,
  idempotencyKeys,
  storeKeys,
  slowClusters,
  formerLeader,
  lateBytes,
  lostVotes,
  service,
  formerLeaders,
  replicatedStore,
  replicas,
  realDisk,
]
