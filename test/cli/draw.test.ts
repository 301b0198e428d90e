import { afterAll, describe, expect, it } from '@jest/globals'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { CommandCall } from '../../cli/command.js'
import { draw } from '../../cli/commands/draw.js'
import type { CliOutcome } from '../../cli/outcome.js'
import { toNdjson } from '../../streams/testing/trace/line.js'
import { lines } from '../testing/trace/example.js'

const folder = mkdtempSync(join(tmpdir(), 'rxraft-draw-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))
const file = (name: string, text: string): string => {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}
const trace = file('trace.ndjson', toNdjson(lines))
const drawn = (options: CommandCall['options'], ...args: ReadonlyArray<string>): Promise<CliOutcome> =>
  draw({ args, options, settings: {}, json: false, io: undefined as never })
const seed = { seed: '2', forMs: '5000', workload: 'registers', disk: 'memory', servers: '3' }

describe('rxraft draw', () => {
  it('draws a part of a simulation', async () => {
    const outcome = await drawn({ ...seed, from: '300', to: '500' })
    expect(outcome).toMatchObject({
      _tag: 'Done',
      details: { fromMs: 300, untilMs: 500 },
      text: expect.stringMatching(/^<svg .*<\/svg>\n$/s),
    })
  })

  it('draws a part of a trace', async () => {
    expect(await drawn({ to: '700' }, trace)).toMatchObject({ _tag: 'Done', details: { fromMs: 0, untilMs: 700 } })
  })

  it('refuses a run that is too long, and says which part to draw', async () => {
    const outcome = await drawn(seed)
    expect(outcome).toMatchObject({ _tag: 'Refused', reason: 'TooLong', message: expect.stringMatching(/: try --from 0 --to \d+\.$/) })
    const [, from, to] = /--from (\d+) --to (\d+)/.exec((outcome as { readonly message: string }).message)!
    expect(await drawn({ ...seed, from: from!, to: to! })).toMatchObject({ _tag: 'Done' })
  })

  it.each([
    ['nothing to draw', {}, [], 'Usage', /with --seed <N>/],
    ['both', { seed: '1' }, [trace], 'Usage', /leave out/],
    ['no time', { from: '9', to: '9' }, [trace], 'Usage', /--to is 9, not a time after --from, which is 9/],
    ['a time after the end', { from: '99999' }, [trace], 'Refused', /The run ends at \d+ ms: choose an earlier --from/],
    ['no file', {}, [join(folder, 'none')], 'Refused', /cannot be read .*: name a file/],
    ['no trace', {}, [file('none.ndjson', '{}')], 'Refused', /Line 1 of .* is not a line of a trace/],
    [
      'several clocks',
      {},
      [file('clocks.ndjson', toNdjson([lines.at(-1)!, lines[0]!]))],
      'Refused',
      /Line 2 .* servers that have one clock/,
    ],
  ] as const)('refuses %s', async (_, options, args, tag, message) => {
    expect(await drawn(options, ...args)).toMatchObject({ _tag: tag, message: expect.stringMatching(message) })
  })
})
