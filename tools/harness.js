/** `npm run harness -- NAME …` starts a harness or a tool. Without a name it lists them. */
import { fileURLToPath } from 'node:url'
import buildIfStale from './buildOnce.js'
import { runTypeScript } from './runTypeScript.js'

const needsBuild = true

const harnesses = {
  apps: { file: 'test/harnesses/apps.ts', does: 'runs an application in simulateStore, with fresh seeds' },
  bench: { file: 'bench/run.ts', needsBuild, does: 'measures speed and memory' },
  bundles: { file: 'tools/bundleParts.js', needsBuild, does: 'lists the contents of the bundles for web pages' },
  charts: { file: 'bench/charts/main.ts', does: 'draws the charts of the manual from the output of bench' },
  cluster: { file: 'test/harnesses/cluster/main.ts', needsBuild, does: 'runs real processes under load and faults' },
  deploy: {
    file: 'test/harnesses/web/deploy/main.ts',
    needsBuild,
    does: 'deploys releases of examples/tickets under load, with pages or `--kills`',
  },
  'disk-faults': { file: 'test/harnesses/diskFaults.ts', needsBuild, does: 'crashes and damages disks' },
  'etcd-compare': { file: 'test/harnesses/etcdCompare/main.ts', does: 'compares the etcd API with a real etcd' },
  'far-failover': { file: 'bench/farFailover.ts', needsBuild, does: 'times failovers over long round trips, in virtual time' },
  figure16: { file: 'bench/figure16.ts', does: 'measures elections as Figure 16 of the paper does' },
  'former-programs': {
    file: 'test/harnesses/formerPrograms/main.ts',
    needsBuild,
    does: 'tries the manual and the examples of the last release on this build',
  },
  copies: { file: 'test/harnesses/copies/main.ts', does: 'puts back copies of disks and of whole machines, in virtual time' },
  fuzz: { file: 'test/harnesses/fuzz/main.ts', needsBuild, does: 'sends invalid bytes, messages, requests and command lines' },
  'http2-spec': { file: 'test/harnesses/http2Spec.ts', does: 'checks our HTTP/2 with h2spec' },
  incidents: { file: 'test/harnesses/web/incidents.ts', needsBuild, does: 'records incidents, and replays them in the playground' },
  installs: { file: 'tools/checkInstalls.js', needsBuild, does: 'installs the package with npm, pnpm and yarn' },
  kubernetes: {
    file: 'test/harnesses/kubernetes/main.ts',
    needsBuild,
    does: 'runs a real kube-apiserver on three servers, and kills leaders',
  },
  lasting: { file: 'test/harnesses/lasting/main.ts', does: 'holds faults that never end, alone and in pairs, in virtual time' },
  manifests: { file: 'test/harnesses/kubernetes/manifests.ts', needsBuild, does: 'checks the manifests of the examples' },
  marbles: { file: 'marbles/main.ts', does: 'plays and draws the scenarios in marbles/' },
  leaks: { file: 'test/harnesses/leaks/main.ts', does: 'repeats each call, route and subscription, and counts what stays' },
  memory: {
    file: 'test/harnesses/memory/main.ts',
    needsBuild,
    does: 'runs a replica with the advised heap through refills, bursts and imports',
  },
  minio: { file: 'test/harnesses/minio.ts', needsBuild, does: 'runs an archive against MinIO, also with Object Lock' },
  mutations: { file: 'test/harnesses/mutations/main.ts', does: 'puts known mistakes back, and reports which check sees each' },
  'old-archive': { file: 'test/harnesses/oldArchive/main.ts', needsBuild, does: 'lets three replicas expire a day of a large archive' },
  'own-sinks': {
    file: 'test/harnesses/ownSinks/main.ts',
    needsBuild,
    does: 'runs examples/own-sinks on a real NATS server and a real PostgreSQL',
  },
  package: { file: 'tools/checkPackage.js', needsBuild, does: 'uses the packed package in every supported way' },
  pages: { file: 'test/harnesses/pages.ts', does: 'runs pages over real sockets' },
  'record-alerts': { file: 'test/harnesses/alerts/main.ts', needsBuild, does: 'records outages for the tests of the alert rules' },
  reducers: { file: 'test/harnesses/reducers/main.ts', does: 'compares random reducers with plain JavaScript, with fresh seeds' },
  replicas: { file: 'test/harnesses/replicas.ts', does: 'simulates replicas that bootstrap and heal their cluster' },
  scan: { file: 'test/harnesses/scan.ts', does: 'deploys random reducers and codecs of a scanMachine under faults, with fresh seeds' },
  search: { file: 'bench/search.ts', does: 'searches the states of a small cluster' },
  'shards-compare': { file: 'test/harnesses/shardsCompare/main.ts', does: 'compares a store with shards and one without' },
  site: { file: 'tools/site.js', does: 'builds the manual, the API reference and the playground into site/html' },
  soak: { file: 'test/harnesses/soak/main.ts', needsBuild, does: 'checks that the memory and disks of real processes stop growing' },
  'test-lists': { file: 'tools/measureTests.js', does: 'writes test/computing.txt anew, and checks the budget of `npm test`' },
  timeouts: { file: 'test/harnesses/web/timeouts/main.ts', needsBuild, does: 'loads a store with default timeouts' },
  upgrade: { file: 'test/harnesses/upgrade/main.ts', needsBuild, does: 'upgrades real processes, one by one or all at once' },
  web: { file: 'test/harnesses/web/main.ts', does: 'tests the web pages in Chromium' },
  wine: { file: 'tools/checkWine.js', needsBuild, does: 'runs the first steps with Node for Windows, under Wine' },
}

process.chdir(fileURLToPath(new URL('..', import.meta.url)))

const [name = '--help'] = process.argv.splice(2, 1)
if (Object.hasOwn(harnesses, name)) {
  const harness = harnesses[name]
  if (harness.needsBuild) buildIfStale()
  await (harness.file.endsWith('.ts') ? runTypeScript(harness.file) : import(`../${harness.file}`))
} else {
  console.log(name === '--help' ? 'Usage: npm run harness -- NAME …\n' : `There is no harness ${name}. Name one of these:\n`)
  for (const [known, { does }] of Object.entries(harnesses)) console.log(`  ${known.padEnd(16)}${does}`)
  process.exitCode = name === '--help' ? 0 : 2
}
