/**
 * rxraft/store: a replicated state for applications. The leader reduces commands with immer, and every server
 * applies the changes. It runs in Node and in browsers.
 *
 * @module rxraft/store
 */
import { onTableWarning } from '../src/store/table/warnings.js'
import { warn } from './base/warn.js'

onTableWarning(warn)

export type { LoggedCommand, StoreCommand } from '../src/store/format/command.js'
export type { Signal, WaitOptions } from './base/abort.js'
export type { StandardSchema } from '../src/options/standardSchema.js'
export type { HashAlarm } from './service/hashCheck/alarm.js'
export type { ChangesOptions } from './raft/server/changes/start.js'
export { ChangesError } from './raft/server/changes/changesError.js'
export { type App, type AppCommand, type AppPage, type AppState, type AppStore, type Migrated, migration } from './store/app.js'
export type { StateChange } from './store/read/changes.js'
export { createStore, type Store } from './store/createStore.js'
export { type CallError, isCallError } from './callError.js'
export {
  Dispatched,
  DispatchError,
  type DispatchEvent,
  type DispatchFailure,
  type DispatchOptions,
  type DispatchOutcome,
} from './store/dispatch/dispatch.js'
export {
  devTools,
  type DevTools,
  type DevToolsConnection,
  type DevToolsExtension,
  type DevToolsMessage,
  type DevToolsOptions,
} from './store/devTools.js'
export { fromSlice, type FromSliceOptions, type ReduxSlice } from './store/define/fromSlice.js'
export type { DueEvent, DueOptions, DueRun } from './store/jobs/due/options.js'
export type { ScheduleEvent, ScheduleOptions, Tick } from './store/jobs/schedule.js'
export type { Holder, JobOptions, Work } from './store/jobs/singleton.js'
export type { IndexValue } from '../src/values/rows/order.js'
export type { StoreOptions } from './store/options.js'
export { type ConnectedStore, connectStore } from './store/page/connectStore.js'
export type { Connection } from './store/page/connection.js'
export { type OfflineOptions, offlineStorage } from './store/page/offline/offlineStorage.js'
export type { OfflineStorage, RestoredCommand } from './store/page/offline/types.js'
export type { ConnectOptions, ConnectTuning, PageSocket } from './store/page/options.js'
export { type InfiniteOptions, infiniteQuery, type InfiniteResult } from './store/page/queries/infiniteQuery.js'
export { remoteQueries } from './store/page/queries/remoteQueries.js'
export type { PageQueryOptions, Querying, RemoteQueries } from './store/page/queries/types.js'
export type { QueryRefused, QueryResult } from '../src/store/query/results.js'
export { query, type QueryFor, queryFor } from './store/read/query.js'
export type { Queries, Query, QueryArgs, QueryClock, QueryContext, QueryOptions, QueryValue } from '../src/store/query/query.js'
export type { QueryAs } from './store/read/queries.js'
export { QueryError } from './store/read/queryError.js'
export type { PageStatus } from './store/page/status.js'
export type { ExternalStore } from './store/read/stateReader.js'
export { InvalidCommand } from '../src/store/reduce/rootReducer.js'
export type { Migration } from '../src/store/versions/migration.js'
export { applyPatches } from '../src/values/applyPatches.js'
export type { TimedChange } from './store/read/changes.js'
export type { StoreChange } from './store/read/storeReader.js'
export { type Answer, answer, type Decline, decline } from '../src/values/reply.js'
export { shallow } from './store/read/shallow.js'
export {
  type Recipe,
  type Reducer,
  reducer,
  type ReducerContext,
  type ReducerFor,
  type ReducerOptions,
} from '../src/store/reduce/reducer.js'
export { readSlice } from '../src/store/reduce/readSlice.js'
export { type Command, type CommandTypeOf, type Slice, slice, type SliceOptions, type StateOf } from './store/define/slice.js'
export { filterRows, mapRows, tableFrom } from '../src/store/table/derived.js'
export { table } from '../src/store/table/table.js'
export type { PageOptions, RangeOptions, Rows, Selection, SliceDraft, Table, TableDraft, TableReads } from '../src/values/tableTypes.js'
export type { FormerCode } from './store/versions/formerCode.js'
export { type Activation, ActivationError } from './store/versions/activation.js'
export type { CommandMigration } from '../src/store/reduce/conversions.js'

// A program with `declaration` needs these names to export a result.
export type { StoreResult } from '../src/store/log/replica.js'
export type { AnySlice } from '../src/store/reduce/definition.js'
export type { AnyReducer, Returned } from '../src/store/reduce/reducer.js'
