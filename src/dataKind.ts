import { decodeUtf8 } from './platform.js'
import { kindIn } from './raft/annotated.js'
import * as Kind from './raft/annotatedKinds.js'

/*
 * The data of a server says by its first bytes what has written it. So no marker is needed, which the directories and
 * backups of former releases would lack. These signatures must fit every release (docs/inside/formats.md).
 */

/** `Durable` is a state machine that keeps its state in its own files, and `Plain` is any other one of a user. */
export type DataKind = 'Store' | 'KeyValue' | 'Scan' | 'Durable' | 'Plain'

/** No signature is longer. */
export const signatureBytes = 64

/** A snapshot with this text says that the state machine has the state on its own disk. */
export const keptElsewhereText = 'rxraft: the state machine keeps this state'

const signatureOf = (bytes: Uint8Array): string => String.fromCharCode(...bytes.subarray(0, signatureBytes))

export const kindOfSnapshot = (beginning: Uint8Array): DataKind => {
  const signature = signatureOf(beginning)
  if (/^\{"format":\d+,"appliedIndex":\d+,"version":/.test(signature)) return 'Store'
  if (signature.startsWith('RXKV')) return 'KeyValue'
  if (signature === keptElsewhereText) return 'Durable'
  return isOfScan(beginning) ? 'Scan' : 'Plain'
}

/**
 * For the first commands of a log without a snapshot. A user's command may look like the first one of a service by
 * chance, so each service needs a second sign. The key/value store raises the version of its state machine.
 */
export const kindOfCommands = (first: ReadonlyArray<Uint8Array>, stateMachineVersion: number): DataKind => {
  if (first.some(beginsStore) || first.some((command) => batchOfStore.test(signatureOf(command)))) return 'Store'
  if (first.some(beginsHistory) && stateMachineVersion > 1) return 'KeyValue'
  return first.some(isOfScan) ? 'Scan' : 'Plain'
}

const beginsStore = (command: Uint8Array): boolean =>
  signatureOf(command).startsWith('{"_tag":"Begin","version":') && /,"logFormat":\d/.test(decodeUtf8(command))

/** The first releases began a store without `logFormat`, and logged its batches as they came. */
const batchOfStore = /^\{"_tag":"Reduce","session":\d+,"serial":\d+,"commands":/

/** The key/value store's command `BeginHistory`: no caller, its code, an id of eight bytes, and a flag. */
export const beginHistory: Uint8Array = /* @__PURE__ */ Uint8Array.of(0, 11, 255, 255, 255, 255, 255, 255, 255, 255, 0)

/** After a recovery, the flag may be 2, and a revision of up to eight bytes follows. */
const beginsHistory = (command: Uint8Array): boolean => {
  const rest = command.length - beginHistory.length
  return command[0] === 0 && command[1] === 11 && (rest === 0 ? command[10]! <= 1 : command[10] === 2 && rest <= 8)
}

export const isOfScan = (bytes: Uint8Array): boolean => kindIn(bytes) !== Kind.Plain

/** Each entry of a store is JSON that begins with its tag, in later releases too. */
export const mayBeOfStore = (command: Uint8Array): boolean => signatureOf(command).startsWith('{"_tag":"')

/** Each command of the key/value store begins with a small code. */
export const mayBeOfKeyValue = (command: Uint8Array): boolean => command[0]! < 32
