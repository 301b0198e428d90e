import { execFile, spawn } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import * as http from 'node:http'
import * as https from 'node:https'
import { join, resolve } from 'node:path'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { exhaustMap, filter, firstValueFrom, takeUntil, timer } from 'rxjs'
import { parseAllDocuments } from 'yaml'
import { bin, over$, Running } from '../processes.js'

type Probe = 'startupProbe' | 'livenessProbe' | 'readinessProbe'

/** The parts of a manifest that decide how a process runs. */
type Container = Record<Probe, { httpGet: { path: string; port: string; scheme?: string } }> & {
  args?: string[]
  env: Array<{
    name: string
    value?: string
    valueFrom?: { fieldRef?: { fieldPath: string }; secretKeyRef?: { name: string; key: string } }
  }>
  ports: Array<{ name: string; containerPort: number }>
  volumeMounts: Array<{ name: string; mountPath: string }>
}

interface Resource {
  kind: string
  metadata: { name: string }
  spec: {
    replicas: number
    serviceName: string
    podManagementPolicy?: string
    publishNotReadyAddresses?: boolean
    template: { spec: { containers: [Container]; volumes?: Array<{ name: string; secret: { secretName: string } }> } }
  }
}

interface Pod {
  readonly ip: string
  readonly running: Running
  readonly env: NodeJS.ProcessEnv
  /** Moves a path of the container to its volume. */
  readonly mounted: (value: string) => string
}

const network = resolve('test/e2e/pods/network.cjs')

export interface Answer {
  readonly status: number
  readonly body: string
}

/**
 * Does for the StatefulSet of an example what Kubernetes does, with processes: it reads their command, environment,
 * volumes and probes from the manifest and the Dockerfile. Each start of a pod has a new address on loopback. A Secret
 * is the folder `secrets/NAME` in `root`.
 */
export class StatefulSet {
  readonly pods = new Map<number, Pod>()
  private readonly set: Resource
  private readonly subnet = `127.${randomInt(1, 255)}.${randomInt(256)}`
  private addresses = 1

  constructor(
    private readonly example: string,
    private readonly root: string,
  ) {
    const all = parseAllDocuments(readFileSync(join(example, 'kubernetes.yaml'), 'utf8')).map((one) => one.toJS() as Resource)
    this.set = all.find(({ kind }) => kind === 'StatefulSet')!
    const service = all.find(({ kind, metadata }) => kind === 'Service' && metadata.name === this.set.spec.serviceName)
    if (this.set.spec.podManagementPolicy !== 'Parallel' || service?.spec.publishNotReadyAddresses !== true)
      throw new Error('these pods would wait for each other for ever')
  }

  /** Starts and stops pods, and waits until all are ready. */
  scale(replicas = this.set.spec.replicas): Promise<void> {
    return this.scaleUntil(['startupProbe', 'readinessProbe', 'livenessProbe'], replicas)
  }

  /** Starts the pods, and waits only until all are live. */
  startAll(): Promise<void> {
    return this.scaleUntil(['startupProbe', 'livenessProbe'], this.set.spec.replicas)
  }

  /** Runs the `kubectl exec` that the manifest's comment shows. Gives what it prints. */
  async exec(): Promise<string> {
    const [, n, command] = /^# +kubectl exec \w+-(\d) -- (.*)$/m.exec(readFileSync(join(this.example, 'kubernetes.yaml'), 'utf8'))!
    const { env, mounted } = this.pods.get(Number(n))!
    const line = command!.replace(/(node_modules\/\.bin\/)?rxraft(?= )/, `${process.execPath} --require ${network} ${bin}`)
    return (await promisify(execFile)('/bin/sh', ['-c', line.split(' ').map(mounted).join(' ')], { env })).stdout
  }

  private async scaleUntil(probes: ReadonlyArray<Probe>, replicas: number): Promise<void> {
    await Promise.all([...this.pods.keys()].filter((n) => n >= replicas).map((n) => this.delete(n)))
    for (let n = 0; n < replicas; n++) if (!this.pods.has(n)) this.start(n)
    for (const n of this.pods.keys())
      for (const probe of probes) await this.until(n, async () => (await this.ask(n, this.container[probe].httpGet)).status === 200)
  }

  /** Fails unless the process ends in good order. */
  async delete(n: number): Promise<void> {
    const { code, stderr } = await this.pods.get(n)!.running.kill('SIGTERM')
    if (code !== 0) throw new Error(`${this.nameOf(n)} ended with ${code}: ${stderr}`)
    this.pods.delete(n)
    this.publish()
  }

  wipe(n: number): void {
    rmSync(join(this.root, this.nameOf(n)), { recursive: true })
  }

  /** Asks again and again. Fails if the pod ends. */
  async until(n: number, holds: () => Promise<boolean>): Promise<void> {
    const ended = this.pods.get(n)!.running.exited
    const held$ = timer(0, 200).pipe(exhaustMap(holds), filter(Boolean), takeUntil(over$), takeUntil(ended))
    if (!(await firstValueFrom(held$, { defaultValue: false })))
      throw new Error(`${this.nameOf(n)} has ended: ${JSON.stringify(await ended)}`)
  }

  /** Without `options` it is the request of a kubelet: no certificate is shown or checked. Status 0: no answer. */
  ask(
    n: number,
    { path, port, scheme }: Container[Probe]['httpGet'],
    options: https.RequestOptions & { body?: string } = {},
  ): Promise<Answer> {
    const { containerPort } = this.container.ports.find(({ name }) => name === port)!
    const all = { host: this.pods.get(n)!.ip, port: containerPort, path, agent: false, rejectUnauthorized: false, ...options }
    return new Promise((done) => {
      const fail = (): void => done({ status: 0, body: '' })
      const request = (scheme === 'HTTPS' ? https : http).request(all, (response) => {
        text(response).then((body) => done({ status: response.statusCode!, body }), fail)
      })
      request.on('error', fail).end(options.body)
    })
  }

  private get container(): Container {
    return this.set.spec.template.spec.containers[0]
  }

  private nameOf(n: number): string {
    return `${this.set.metadata.name}-${n}`
  }

  private start(n: number): void {
    const { container, root } = this
    const pod = this.nameOf(n)
    const mounts = container.volumeMounts.map(({ name, mountPath }) => {
      const secret = this.set.spec.template.spec.volumes?.find((volume) => volume.name === name)?.secret.secretName
      const folder = secret === undefined ? join(root, pod, name) : join(root, 'secrets', secret)
      mkdirSync(folder, { recursive: true })
      return { mountPath, folder }
    })
    const mounted = (value: string): string =>
      mounts.reduce((all, { mountPath, folder }) => all.replace(new RegExp(`(?<=^|=)${mountPath}(?=/|$)`), folder), value)
    const env = Object.fromEntries(
      container.env.map(({ name, value = '', valueFrom: { fieldRef, secretKeyRef: ref } = {} }) => {
        if (ref !== undefined) return [name, readFileSync(join(root, 'secrets', ref.name, ref.key), 'utf8')]
        return [name, fieldRef?.fieldPath === 'metadata.name' ? pod : mounted(value)]
      }),
    )
    const args = container.args?.map((arg) => mounted(arg.replaceAll(/\$\((\w+)\)/g, (all, name: string) => env[name] ?? all)))
    const [program, ...rest] = [...this.inImage('ENTRYPOINT'), ...(args ?? this.inImage('CMD'))]
    const command = { node: rest, rxraft: [bin, ...rest] }[program!]!
    const ip = `${this.subnet}.${++this.addresses}`
    const all = { ...env, POD_IP: ip, POD_NAMES: join(root, 'names.json') }
    const child = spawn(process.execPath, ['--require', network, ...command], { cwd: this.example, env: all })
    this.pods.set(n, { ip, running: new Running(child), env: all, mounted })
    this.publish()
  }

  private inImage(instruction: string): string[] {
    const dockerfile = readFileSync(join(this.example, 'Dockerfile'), 'utf8')
    return JSON.parse(new RegExp(`^${instruction} (.*)$`, 'm').exec(dockerfile)?.[1] ?? '[]') as string[]
  }

  private publish(): void {
    const names = Object.fromEntries([...this.pods].map(([n, { ip }]) => [`${this.nameOf(n)}.${this.set.spec.serviceName}`, ip]))
    writeFileSync(join(this.root, 'names.new'), JSON.stringify(names))
    renameSync(join(this.root, 'names.new'), join(this.root, 'names.json'))
  }
}
