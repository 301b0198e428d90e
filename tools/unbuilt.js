/** `node tools/unbuilt.js examples/chat/main.ts` runs a program in TypeScript. */
import { fileURLToPath } from 'node:url'
import { runTypeScript } from './runTypeScript.js'

process.chdir(fileURLToPath(new URL('..', import.meta.url)))
await runTypeScript(process.argv.splice(2, 1)[0])
