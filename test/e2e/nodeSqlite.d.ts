/** The part of `node:sqlite` that the recipes use. The types of Node 20 lack that module. */
declare module 'node:sqlite' {
  export class DatabaseSync {
    constructor(path: string)
    exec(sql: string): void
    prepare(sql: string): { run(...values: ReadonlyArray<string>): unknown; all(): unknown[] }
    close(): void
  }
}
