import type { Store } from './createStore.js'
import type { Migration } from '../../../src/products/store/versions/migration.js'
import type { StoreOptions } from './options.js'
import type { ConnectedStore } from './page/connectStore.js'
import type { Command, CommandTypeOf, StateOf } from './define/slice.js'
import type { Table } from '../../../src/values/tableTypes.js'
import type { AnySlice } from '../../../src/products/store/reduce/definition.js'

type AnySlices = Readonly<Record<string, AnySlice>>

/** The one definition of an application. Spread it into the options of its servers, its pages and its simulation. */
export type App<Slices extends AnySlices = AnySlices> = Pick<
  StoreOptions<Slices>,
  'slices' | 'version' | 'migrations' | 'commandMigrations' | 'activation'
>

/** The type of an application's state. */
export type AppState<A extends App> = StateOf<A['slices']>

/** The type of an application's store on a server. `openStore` returns an `AppStore<A> & Replica`. */
export type AppStore<A extends App> = Store<AppState<A>, CommandTypeOf<A['slices']>>

/** The type of an application's store in a page, as `connectStore` returns it. */
export type AppPage<A extends App> = ConnectedStore<AppState<A>, CommandTypeOf<A['slices']>>

/** The type of any command of an application. */
export type AppCommand<A extends App> = Command<CommandTypeOf<A['slices']>>

/** The state `S` as a migration returns it. Its tables need no indexes, because the store builds those. */
export type Migrated<S> = { readonly [Name in keyof S]: S[Name] extends HasRows<infer Row> ? HasRows<Row> : Fields<S[Name]> }

type HasRows<Row> = { readonly '~table': Pick<Table<Row>['~table'], 'row'> }

type Fields<Slice> = Slice extends Uint8Array
  ? Slice
  : { readonly [Field in keyof Slice]: Slice[Field] extends HasRows<infer Row> ? HasRows<Row> : Slice[Field] }

/**
 * Gives a migration its types: it gets a state of the type `From`, and must return one of the type `To`. It may leave
 * out the slices that are new, which begin with their `initial`.
 *
 * @example
 * const till = slice({ name: 'till', initial: { cents: 0 }, reducers: {} })
 * type Former = { till: { euros: number } }
 * const toCents = migration<Former, StateOf<{ till: typeof till }>>((state) => ({ till: { cents: state.till.euros * 100 } }))
 * createStore({ id: 'n1', network, storage, slices: { till }, version: 2, migrations: { 2: toCents } })
 */
export const migration = <From, To>(
  migrate: (state: From) => NoInfer<Migrated<Pick<To, keyof From & keyof To>> & Partial<Migrated<Omit<To, keyof From>>>>,
): Migration => migrate as Migration
