import { expect, it } from '@jest/globals'
import { unreadable } from '../../../../streams/products/kv/disk/damage.js'
import { type Bundled, loadEngine } from '../../../../streams/products/kv/disk/engine.js'

const oldGlibc = () => {
  throw new Error("version `GLIBC_2.34' not found\nRequire stack: …")
}

/** The imports of a program that has this version of lmdb installed, and finds our copy under `place`. */
const importsWith = (installed: string | null, load: Bundled['load'], place = /^rxraft\//) => {
  const bundled: Bundled = { version: '3.5.9', installedVersion: () => installed, load }
  return (name: string): Promise<unknown> => {
    if (name === 'lmdb' && installed !== null) return Promise.resolve('installed')
    return place.test(name) ? Promise.resolve(bundled) : Promise.reject(new Error(`Cannot find package '${name}'`))
  }
}
const ours = () => 'ours'
const nowhere = /^$/

it.each([
  ['our copy after a plain install', importsWith(null, ours), 'ours'],
  ['our copy if rxraft has another name', importsWith(null, ours, /^\.\./), 'ours'],
  ['our copy beside another version', importsWith('3.4.0', ours), 'ours'],
  ['the installed package if it has the same binary', importsWith('3.5.9', ours), 'installed'],
  ['a compiled package if the prebuilt binary does not load', importsWith('3.6.0', oldGlibc), 'installed'],
  ['the installed package in a bundle without rxraft', importsWith('3.6.0', ours, nowhere), 'installed'],
])('takes %s', async (_, imports, engine) => {
  expect(await loadEngine(imports)).toBe(engine)
})

it.each([
  ['the prebuilt binary does not load', importsWith(null, oldGlibc), "version `GLIBC_2.34' not found"],
  ['only another major version is installed', importsWith('2.8.5', oldGlibc), "version `GLIBC_2.34' not found"],
  ['a bundle runs without packages', importsWith(null, ours, nowhere), "Cannot find package 'lmdb'"],
])('says what to install, and does not blame the disk, if %s', async (_, imports, why) => {
  const { message } = await loadEngine(imports).then(
    () => ({ message: 'It was loaded.' }),
    (error: unknown) => unreadable('data/state', error),
  )
  expect(message).toBe(
    `A store on disk needs the package lmdb, which cannot be loaded (${why}). Run \`npm install lmdb@3\`, which needs a compiler on some systems.`,
  )
})
