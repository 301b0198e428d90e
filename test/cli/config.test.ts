import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { configOf, type Sources } from '../../cli/config/config.js'
import { settingsFor } from '../../cli/config/load.js'

const nothing: Sources = { file: null, env: {}, flags: {} }
const file = (settings: unknown): Sources['file'] => ({ name: 'rxraft.config.json', text: JSON.stringify(settings) })

describe('configuration', () => {
  it('needs no settings', () => {
    expect(configOf(nothing)).toEqual(either.right({}))
  })

  it('takes the file, then the environment, then flags', () => {
    const layered = configOf({
      file: file({ data: 'of-file', portBase: 1000, timeoutMs: 1 }),
      env: { RXRAFT_PORT_BASE: '2000', RXRAFT_TIMEOUT_MS: '2', PORT_BASE: '9', RXRAFT_DATA: '' },
      flags: { timeoutMs: '3' },
    })
    expect(layered).toEqual(either.right({ data: 'of-file', portBase: 2000, timeoutMs: 3 }))
  })

  it('has no business with variables that only begin like its own', () => {
    expect(configOf({ ...nothing, env: { RXRAFT_SERVICE_HOST: '10.0.0.1', RXRAFT_CONFIG: 'a.json' } })).toEqual(either.right({}))
  })

  it('has host names as DNS and browsers have them', () => {
    const flags = {
      peers: 'n1=zürich.example:7501/7401',
      listen: 'zürich.example',
      hostNames: 'Ärzte.example,db.example',
      corsOrigins: 'https://zürich.example:8443',
    }
    const config = configOf({ ...nothing, flags })
    const host = 'xn--zrich-kva.example'
    const peers = [{ id: 'n1', host, peerPort: 7501, httpPort: 7401 }]
    expect(config).toEqual(
      either.right({ peers, listen: host, hostNames: ['xn--rzte-koa.example', 'db.example'], corsOrigins: [`https://${host}:8443`] }),
    )
    expect(either.isLeft(configOf({ ...nothing, flags: { hostNames: 'zürich.example/x' } }))).toBe(true)
  })

  it('has no business with the variables that Kubernetes sets for the services around it', () => {
    const links = { RXRAFT_ETCD_PORT: 'tcp://10.96.0.7:2379', RXRAFTETCD_PORT: 'udp://10.96.0.7:53', RXRAFT_PORT: 'tcp://10.96.0.7:1' }
    expect(configOf({ ...nothing, env: links })).toEqual(either.right({}))
  })

  it.each(['__proto__', 'constructor', 'toString'])('has no setting named %s', (name) => {
    const config = configOf({ ...nothing, file: { name: 'c.json', text: `{ "${name}": { "a": 1 } }` } })
    expect(config).toMatchObject({ left: [expect.stringContaining(`c.json: ${name} is not a setting`)] })
  })

  it('finds files beside the file that names them, even if the working directory has such a file', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'rxraft-config-'))
    try {
      const name = join(folder, 'rxraft.config.json')
      await writeFile(name, JSON.stringify({ data: 'n1', ca: 'README.md', cert: '/a.pem', hostNames: ['n1'] }))
      const settings = await settingsFor({ file: name, env: {}, flags: { key: 'n1.key' } })
      expect(settings).toEqual(
        either.right({ data: join(folder, 'n1'), ca: join(folder, 'README.md'), cert: '/a.pem', hostNames: ['n1'], key: 'n1.key' }),
      )
    } finally {
      await rm(folder, { recursive: true })
    }
  })

  it('has the same values as JSON and as text', () => {
    const peers = [
      { id: 'n1', host: '10.0.0.1', peerPort: 7501, httpPort: 7401 },
      { id: 'n2', host: '::1', peerPort: 7502, httpPort: 7402 },
    ]
    const endpoints = ['a:1', 'http://b:2']
    const expected = either.right({ peers, endpoints, hostNames: ['db.example', 'db'], electionTimeoutMs: { min: 300, max: 600 } })
    const asJson = {
      peers: ['n1=10.0.0.1:7501/7401', 'n2=[::1]:7502/7402'],
      endpoints: ['a:1', 'http://b:2/'],
      hostNames: ['db.example', 'db'],
      electionTimeoutMs: { min: 300, max: 600 },
    }
    const asText = {
      peers: 'n1=10.0.0.1:7501/7401, n2=[::1]:7502/7402',
      endpoints: 'a:1,http://b:2/',
      hostNames: 'db.example, db',
      electionTimeoutMs: '300-600',
    }
    expect(configOf({ ...nothing, file: file(asJson) })).toEqual(expected)
    expect(configOf({ ...nothing, flags: asText })).toEqual(expected)
  })

  it.each([
    [{ file: file({ portBase: '7400' }) }, 'rxraft.config.json: portBase is "7400", not a port from 1 to 65,000'],
    [{ file: file({ peers: ['n1=h:1/2', 'n2'] }) }, 'rxraft.config.json: peers/1 is "n2", not NAME=HOST:PEER-PORT/HTTP-PORT'],
    [
      { file: file({ peers: 'n1=h:1/2' }) },
      'rxraft.config.json: peers is "n1=h:1/2", not a list of servers in which each has a name of its own',
    ],
    [
      { file: file({ electionTimeoutMs: { min: 3.5, max: 600 } }) },
      'rxraft.config.json: electionTimeoutMs/min is 3.5, not a whole number of milliseconds from 1 to 3,600,000',
    ],
    [
      { file: file({ electionTimeoutMs: { max: 600 } }) },
      'rxraft.config.json: electionTimeoutMs/min is missing, not a whole number of milliseconds from 1 to 3,600,000',
    ],
    [{ file: file([]) }, 'rxraft.config.json holds [], not an object of settings'],
    [{ env: { RXRAFT_PORTBASE: '7400' } }, 'RXRAFT_PORTBASE is not a setting: did you mean RXRAFT_PORT_BASE?'],
    [{ file: file({ peerCA: 'ca.pem' }) }, /^rxraft\.config\.json: peerCA is not a setting: did you mean peerCa\?$/],
    [{ file: file({ ports: 1 }) }, /^rxraft\.config\.json: ports is not a setting; there are id, cluster, peers, /],
    [{ file: { name: 'c.json', text: '{"id": }' } }, /^c\.json is not JSON \(line 1: value expected\)/],
    [{ env: { RXRAFT_HOST_NAMES: 'http://db' } }, 'RXRAFT_HOST_NAMES/0 is "http://db", not a host name without scheme and port'],
    [{ env: { RXRAFT_ID: 'N1' } }, 'RXRAFT_ID is "N1", not a name of a-z, 0-9, ".", "_" and "-", at most 64'],
    [{ env: { RXRAFT_PEERS: 'n1=h:0/2' } }, 'RXRAFT_PEERS/0 is "n1=h:0/2", not NAME=HOST:PEER-PORT/HTTP-PORT'],
    [{ flags: { portBase: '70000' } }, '--port-base is 70000, not a port from 1 to 65,000'],
    [{ flags: { timeoutMs: 'soon' } }, '--timeout-ms is "soon", not a whole number of milliseconds from 1 to 3,600,000'],
    [
      { flags: { electionTimeoutMs: '600-300' } },
      '--election-timeout-ms is {"min":600,"max":300}, not MIN-MAX in milliseconds, with MIN not above MAX',
    ],
    [{ flags: { endpoints: 'localhost' } }, '--endpoints/0 is "localhost", not HOST:PORT, http://HOST:PORT or https://HOST:PORT'],
    [{ flags: { peers: 'n1=h:1/2,n1=h:3/4' } }, '--peers/1 is "n1=h:3/4", not another server: the list names n1 twice'],
    [{ flags: { replicas: 'h:1 h:2 n1=h n1=g' } }, '--replicas/3 is "n1=g", not another server: the list names n1 twice'],
    [{ flags: { replicas: 'local' } }, /give --data DIR in place of this$/],
  ] as const)('%j is refused', (sources, sentence) => {
    const config = configOf({ ...nothing, ...sources })
    const [told = '', ...more] = either.isLeft(config) ? config.left : []
    expect(more).toEqual([])
    expect(told).toMatch(sentence) // a text: contains it
  })

  it('reports every mistake at once', () => {
    const config = configOf({ file: file({ portBase: -1, id: 'n1' }), env: { RXRAFT_TIMEOUT_MS: 'x' }, flags: { id: '!' } })
    expect(either.isLeft(config) && config.left).toEqual([
      expect.stringContaining('rxraft.config.json: portBase is -1'),
      expect.stringContaining('RXRAFT_TIMEOUT_MS is "x"'),
      expect.stringContaining('--id is "!"'),
    ])
  })
})
