/** `npm run harness -- wine NODE.EXE` takes the first steps of a user, with the packed package and Node for Windows. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { cluster, likes, programs, seats } from './readmePrograms.js'
import { createWine, until } from './underWine.js'

const [nodeExe = ''] = process.argv.slice(2)
if (!existsSync(nodeExe)) {
  console.error('Install Wine 10, and name a node.exe of version 26 or later: npm run harness -- wine PATH')
  process.exit(2)
}

const { fetch } = globalThis
const ids = ['n1', 'n2', 'n3']
const bin = 'node_modules\\rxraft\\bin\\rxraft.js'
const scratch = mkdtempSync(join(tmpdir(), 'rxraft-wine-'))
process.once('exit', () => rmSync(scratch, { recursive: true, force: true }))
// The folders of many users have a space, or a letter outside ASCII.
const project = join(scratch, 'Zoë Doe')
const save = (name, text) => writeFileSync(join(project, name), text)

/** The npm of this system installs the binaries for Windows. */
const install = () => {
  const npm = (cwd, ...args) => execFileSync('npm', [...args, '--silent'], { cwd, encoding: 'utf8' })
  const packed = npm('.', 'pack', '--ignore-scripts', '--pack-destination', scratch).trim()
  mkdirSync(project)
  save('package.json', '{}')
  npm(project, 'install', '--os=win32', '--cpu=x64', '--no-audit', `../${packed}`, 'rxjs', 'zod')
}

install()
const wine = createWine(resolve(nodeExe), scratch, project)
const rxraft = (line, variables) => wine.run([bin, ...line.split(' ')], variables)

const freePorts = async (length) => {
  const servers = Array.from({ length }, () => createServer().listen(0, '127.0.0.1'))
  await Promise.all(servers.map((server) => once(server, 'listening')))
  const ports = servers.map((server) => server.address().port)
  await Promise.all(servers.map((server) => once(server.close(), 'close')))
  return ports
}

const runPrograms = async () => {
  assert.equal(await wine.run(['-p', 'process.platform']), 'win32\n')
  save('cluster.mjs', cluster)
  for (const { program, prints } of programs) {
    save('program.mjs', program)
    assert.equal(await wine.run(['program.mjs']), prints)
  }
  save('seats.mts', seats.program)
  let printed = ''
  for (const [, line] of seats.script.matchAll(/^node (.*?) +#/gm)) printed += await wine.run(line.split(' '))
  assert.equal(printed, seats.prints)
}

/** The state stays in memory, because the package lmdb cannot open a database under Wine, also without rxraft. */
const runKeyValueStore = async () => {
  const ports = await freePorts(6)
  const variables = { RXRAFT_PEERS: ids.map((id, at) => `${id}=127.0.0.1:${ports[at]}/${ports[at + 3]}`).join() }
  const serve = (id) => wine.start([bin, 'serve', '--id', id, '--data', `kv\\${id}`], variables)
  const serves = (at) => until(`${ids[at]} serves`, async () => (await fetch(`http://127.0.0.1:${ports[at + 3]}`)).ok)
  for (const id of ids) await rxraft(`init --id ${id} --data kv\\${id}`, variables)
  const servers = ids.map(serve)
  for (const at of ids.keys()) await serves(at)
  assert.match(await rxraft('put greeting hello', variables), /revision 2/)
  await servers[0].kill()
  assert.equal((await rxraft('get greeting', variables)).trim(), 'hello')
  serve('n1')
  await serves(0)
  await servers[1].kill()
  save('greet.cmd', '@echo hello from a script\r\n')
  assert.match(await rxraft('lock door -- greet.cmd', variables), /hello from a script/)
  await rxraft('backup kv.backup', variables)
  await rxraft('verify kv.backup')
}

/** The tutorial's program, with an archive, and with so many snapshots that files are renamed and deleted. */
const archivedLikes = `import { directorySink } from 'rxraft/node'\n${likes}`.replace(
  'slices: { likes }',
  "$&, snapshots: { everyEntries: 10 }, archive: { sink: directorySink('archive'), everyMs: 1_000 }",
)

const runReplicas = async () => {
  const ports = await freePorts(6)
  const PEERS = ids.map((id, at) => `${id}=127.0.0.1:${ports[at]}`).join()
  const urlOf = (at) => `http://127.0.0.1:${ports[at + 3]}`
  const start = (at) => wine.start(['likes.mjs'], { ID: ids[at], PEERS, PORT: ports[at + 3] })
  const ask = async (at, method) => Number(await (await fetch(urlOf(at), { method })).text())
  const expectEverywhere = async (sum) => {
    for (const [at, id] of ids.entries()) {
      await until(`${id} is ready`, async () => (await fetch(`${urlOf(at)}/readyz`)).ok)
      assert.equal(await ask(at, 'GET'), sum)
    }
  }
  save('likes.mjs', archivedLikes)
  const replicas = [0, 1, 2].map(start)
  await expectEverywhere(0)
  for (let sum = 1; sum <= 30; sum++) assert.equal(await ask(0, 'POST'), sum)

  const leader = await until('the leader reports', () => replicas.find(({ output }) => output().includes('reports 30')))
  const killed = replicas.indexOf(leader)
  await leader.kill()
  for (let sum = 31; sum <= 60; sum++) assert.equal(await ask((killed + 1) % 3, 'POST'), sum)
  start(killed)
  await expectEverywhere(60)

  await rxraft(`backup likes.backup --replicas ${PEERS}`)
  await until('the archive has the last command', async () => {
    rmSync(join(project, 'archived.backup'), { force: true })
    await rxraft('archive backup .\\archive archived.backup --latest')
    return Number(await rxraft('state likes --backup archived.backup')) === 60
  })
  await rxraft('archive verify archive')
  for (const backup of ['likes.backup', 'archived.backup']) {
    await wine.killAll()
    rmSync(join(project, 'data'), { recursive: true })
    await rxraft(`restore ${backup} --id n1 --data data\\n1`)
    for (const at of ids.keys()) start(at)
    await expectEverywhere(60)
  }
}

const steps = {
  'the programs of the README': runPrograms,
  'the key/value store': runKeyValueStore,
  'three replicas, a killed leader and two restores': runReplicas,
}

try {
  for (const [name, step] of Object.entries(steps)) {
    await step()
    await wine.killAll()
    console.log(`Passed under Wine: ${name}.`)
  }
} catch (error) {
  console.error(wine.report())
  throw error
} finally {
  await wine.close()
}
