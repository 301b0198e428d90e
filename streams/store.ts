/**
 * rxraft/store: a replicated state for applications. The leader reduces commands with immer, and every server
 * applies the changes. It runs in Node and in browsers.
 *
 * @module rxraft/store
 */
import { onTableWarning } from '../src/products/store/table/warnings.js'
import { warn } from './base/warn.js'

onTableWarning(warn)

export type { LoggedCommand, StoreCommand } from '../src/products/store/format/command.js'
export type { Signal, WaitOptions } from './base/abort.js'
export type { StandardSchema } from '../src/options/standardSchema.js'
export type { HashAlarm } from './products/service/hashCheck/alarm.js'
export type { ChangesOptions } from './server/changes/start.js'
export { ChangesError } from './server/changes/changesError.js'
export { type App, type AppCommand, type AppPage, type AppState, type AppStore, type Migrated, migration } from './products/store/app.js'
export type { StateChange } from './products/store/read/changes.js'
export { createStore, type Store } from './products/store/createStore.js'
export { type CallError, isCallError } from './products/callError.js'
export {
  Dispatched,
  DispatchError,
  type DispatchEvent,
  type DispatchFailure,
  type DispatchOptions,
  type DispatchOutcome,
} from './products/store/dispatch/dispatch.js'
export {
  devTools,
  type DevTools,
  type DevToolsConnection,
  type DevToolsExtension,
  type DevToolsMessage,
  type DevToolsOptions,
} from './products/store/devTools.js'
export { fromSlice, type FromSliceOptions, type ReduxSlice } from './products/store/define/fromSlice.js'
export type { DueEvent, DueOptions, DueRun } from './products/store/jobs/due/options.js'
export type { ScheduleEvent, ScheduleOptions, Tick } from './products/store/jobs/schedule.js'
export type { Holder, JobOptions, Work } from './products/store/jobs/singleton.js'
export type { IndexValue } from '../src/values/rows/order.js'
export type { StoreOptions } from './products/store/options.js'
export { type ConnectedStore, connectStore } from './products/store/page/connectStore.js'
export type { Connection } from './products/store/page/connection.js'
export { type OfflineOptions, offlineStorage } from './products/store/page/offline/offlineStorage.js'
export type { OfflineStorage, RestoredCommand } from './products/store/page/offline/types.js'
export type { ConnectOptions, ConnectTuning, PageSocket } from './products/store/page/options.js'
export { type InfiniteOptions, infiniteQuery, type InfiniteResult } from './products/store/page/queries/infiniteQuery.js'
export { remoteQueries } from './products/store/page/queries/remoteQueries.js'
export type { PageQueryOptions, Querying, RemoteQueries } from './products/store/page/queries/types.js'
export type { QueryRefused, QueryResult } from '../src/products/store/query/results.js'
export { query, type QueryFor, queryFor } from './products/store/read/query.js'
export type { Queries, Query, QueryArgs, QueryClock, QueryContext, QueryOptions, QueryValue } from '../src/products/store/query/query.js'
export type { QueryAs } from './products/store/read/queries.js'
export { QueryError } from './products/store/read/queryError.js'
export type { PageStatus } from './products/store/page/status.js'
export type { ExternalStore } from './products/store/read/stateReader.js'
export { InvalidCommand } from '../src/products/store/reduce/rootReducer.js'
export type { Migration } from '../src/products/store/versions/migration.js'
export { applyPatches } from '../src/values/applyPatches.js'
export type { TimedChange } from './products/store/read/changes.js'
export type { StoreChange } from './products/store/read/storeReader.js'
export { type Answer, answer, type Decline, decline } from '../src/values/reply.js'
export { shallow } from './products/store/read/shallow.js'
export {
  type Recipe,
  type Reducer,
  reducer,
  type ReducerContext,
  type ReducerFor,
  type ReducerOptions,
} from '../src/products/store/reduce/reducer.js'
export { readSlice } from '../src/products/store/reduce/readSlice.js'
export { type Command, type CommandTypeOf, type Slice, slice, type SliceOptions, type StateOf } from './products/store/define/slice.js'
export { filterRows, mapRows, tableFrom } from '../src/products/store/table/derived.js'
export { table } from '../src/products/store/table/table.js'
export type { PageOptions, RangeOptions, Rows, Selection, SliceDraft, Table, TableDraft, TableReads } from '../src/values/tableTypes.js'
export type { FormerCode } from './products/store/versions/formerCode.js'
export { type Activation, ActivationError } from './products/store/versions/activation.js'
export type { CommandMigration } from '../src/products/store/reduce/conversions.js'

// A program with `declaration` needs these names to export a result.
export type { StoreResult } from '../src/products/store/log/replica.js'
export type { AnySlice } from '../src/products/store/reduce/definition.js'
export type { AnyReducer, Returned } from '../src/products/store/reduce/reducer.js'
