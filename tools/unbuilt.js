/** `node tools/unbuilt.js bench/run.ts` runs a program that imports our sources, which Node cannot run as they are. */
import { fileURLToPath } from 'node:url'
import { runTypeScript } from './runTypeScript.js'

process.chdir(fileURLToPath(new URL('..', import.meta.url)))
await runTypeScript(process.argv.splice(2, 1)[0])
