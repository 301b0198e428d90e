import { type Scene, sceneNamed } from './scenes.js'

/** The scenes of the gate. They have each condition, and the pairs in which replicas must know of each other. */
export const quickScenes: ReadonlyArray<Scene> = [
  'scan healthy atRest',
  'store fullDisk@lower fullDisk@higher',
  'store outvotedStopped@leader hungMachine@lower dead@higher withoutReports',
  'store stalledDisk@lower missingSlices@leader',
  'store outvotedStopped@lower closing@leader',
  'store wrongClock@leader outvotedStopped@lower',
  'store wrongClock@leader outvotedStopped@lower withoutReports',
  'store outvotedStopped@leader closing@lower',
  'store noDescriptors@leader outvotedServing@lower',
  'scan hungMachine@leader dead@lower',
  'scan fullDisk@leader unreadable@lower',
  'scan noRoomForSnapshot@all',
  'scan unreadable@all',
  'scan refusingCodec@leader erasingCodec@lower',
  'scan cut@lower-higher',
  'store busyThreadPool',
  'scan syncsOf3s',
  'store largeCommands',
  'scan thinSnapshot',
  'scan longRoundTrip',
  'scan resets',
  'store silentLosses',
  'scan refusingCodec@lower refusingCodec@higher',
].map(sceneNamed)
