import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { build } from 'esbuild'

/* The releases of examples/tickets that its team might deploy, each as its edits of the source. */

type Edit = readonly [file: string, find: string | RegExp, replace: string]

const otherPrices: Edit = ['box.ts', '4_500 : 3_000', '6_000 : 2_500']
const renamedReducer: ReadonlyArray<Edit> = [
  ['box.ts', 'paid: reducer(', 'bought: reducer('],
  ['routes.ts', 'box.paid', 'box.bought'],
  ['access.ts', 'box.paid', 'box.bought'],
]
const newTable: ReadonlyArray<Edit> = [
  ['box.ts', '    shows: table<Show>()', '    sales: table<number>(),\n$&'],
  ['box.ts', /(bought: reducer\(bookingId, \(\{)([^]*?)(booking\.mailAt = now)/, '$1 sales,$2sales.set(id, booking.cents); $3'],
]
/** It forgets that past shows have no seats. */
const brokenMigration: Edit = ['version2.ts', 'placeOf(booking.seat)', 'placeOf(box.seats.get(`${booking.show}.${booking.seat}`)!.number)']
const noMigration: Edit = ['version2.ts', '  migrations: { 2: withPlaces },\n', '']
const noReducer: Edit = ['box.ts', /reducers: \(reducer\) => \(\{[^]*/, 'reducers: {} })']

const releases = {
  first: { version: 1, edits: [] },
  changed: { version: 1, edits: [otherPrices, ...renamedReducer, ...newTable] },
  broken: { version: 2, edits: [brokenMigration] },
  migrating: { version: 2, edits: [] },
  pruned: { version: 2, edits: [noMigration] },
  bare: { version: 2, edits: [noMigration, noReducer] },
} satisfies Record<string, { readonly version: number; readonly edits: ReadonlyArray<Edit> }>

export type Release = keyof typeof releases

export interface Built {
  readonly program: string
  readonly version: number
}

/** Bundles a release into a folder of this repository, from where it finds the build of rxraft. */
export const built = async (release: Release, folder: string): Promise<Built> => {
  const { version, edits } = releases[release]
  const edited = async ({ path }: { readonly path: string }) => {
    const own = (edits as ReadonlyArray<Edit>).filter(([file]) => file === basename(path))
    return { loader: 'ts' as const, contents: own.reduce(withEdit, await readFile(path, 'utf8')) }
  }
  const program = join(folder, `${release}.js`)
  await build({
    entryPoints: ['examples/tickets/main.ts'],
    outfile: program,
    bundle: true,
    platform: 'node',
    format: 'esm',
    packages: 'external',
    external: ['rxraft'],
    plugins: [{ name: 'edits', setup: (plugin) => plugin.onLoad({ filter: /\.ts$/ }, edited) }],
  })
  return { program, version }
}

const withEdit = (source: string, [file, find, replace]: Edit): string => {
  const edited = source.replace(find, replace)
  assert.notEqual(edited, source, `${file} has no ${String(find)} any more: adapt the release.`)
  return edited
}
