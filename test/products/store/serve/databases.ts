import 'fake-indexeddb/auto'

/** The parts of IndexedDB that tests watch or break. The types of fake-indexeddb need those of a browser. */
interface Browser {
  readonly IDBFactory: { new (): unknown; readonly prototype: { open: () => unknown } }
  readonly IDBObjectStore: {
    readonly prototype: {
      readonly transaction: { addEventListener(type: 'complete', listener: () => void): void }
      put: (value: Uint8Array, key: string) => unknown
    }
  }
}

export const { IDBFactory, IDBObjectStore } = globalThis as unknown as Browser

export const emptyDatabases = (): void => void Object.assign(globalThis, { indexedDB: new IDBFactory() })
