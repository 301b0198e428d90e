import { spawn, spawnSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { Running } from './processes.js'

export const credentials = { accessKeyId: 'dummy-id', secretAccessKey: 'dummy-secret' }

/** Serves one empty bucket on loopback, with `rclone serve s3`. It checks the signature of each request. */
export const serveBucket = async (root: string) => {
  if (!String(spawnSync('rclone', ['serve', '--help']).stdout).includes(' s3 '))
    throw new Error('This test needs an rclone with `serve s3` in the PATH, such as that of conda-forge.')
  const files = join(root, 'buckets', 'shop')
  mkdirSync(files, { recursive: true })
  const flags = ['--addr', '127.0.0.1:0', '--auth-key', Object.values(credentials).join(), '--config', '']
  const server = new Running(
    spawn('rclone', ['serve', 's3', join(root, 'buckets'), ...flags], { env: { PATH: process.env['PATH'], HOME: root } }),
  )
  const address = /http:\/\/127\.0\.0\.1:\d+/
  const [origin] = address.exec(await server.says(address))!
  return { server, files, origin, url: `${origin}/shop` }
}
