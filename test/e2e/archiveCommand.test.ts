import { afterAll, expect, it } from '@jest/globals'
import { execFile } from 'node:child_process'
import { serveMockBucket } from '../products/store/archive/mockBucket.js'
import { baseName } from '../products/store/archive/sortedObjects.js'

/* What `rxraft archive` takes from the environment of its process. */

const bucket = await serveMockBucket()
bucket.objects.fill([baseName('shop-1', 1, 0)])
afterAll(bucket.close)

const rxraft = (env: Record<string, string>, ...args: ReadonlyArray<string>): Promise<string> =>
  new Promise((resolve) => execFile(process.execPath, ['bin/rxraft.js', 'archive', ...args], { env }, (_, out, err) => resolve(out + err)))

it.each([
  ['Europe/Berlin', '2026-10-25 02:30', /ambiguous.*02:30:00.000\+02:00 or .*02:30:00.000\+01:00/s],
  ['Europe/Berlin', '2026-03-29 02:30', /ambiguous.*01:30:00.000\+01:00 or .*03:30:00.000\+02:00/s],
  ['Australia/Lord_Howe', '2026-04-05 01:45', /ambiguous.*\+11:00 or .*\+10:30/s],
  ['Europe/Berlin', '2026-10-25 03:00', /is 2026-10-25T03:00:00.000\+01:00/],
  ['Europe/Berlin', '2026-10-25 02:30+01', /is 2026-10-25T02:30:00.000\+01:00/],
])(
  'in %s, it does not guess the time %s',
  async (TZ, time, answer) => {
    expect(await rxraft({ TZ }, 'log', bucket.url, '--since', time)).toMatch(answer)
  },
  30_000,
)

it('takes its place and its keys from a file with CRLF', async () => {
  const env = { AWS_ACCESS_KEY_ID: 'dummy-id\r', AWS_SECRET_ACCESS_KEY: 'dummy-secret\r', AWS_REGION: '\r' }
  expect(await rxraft(env, 'list', `${bucket.url}\r`)).toContain('shop-1')
}, 30_000)
