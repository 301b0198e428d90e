import { expect, it } from '@jest/globals'
import { VirtualTimeScheduler } from 'rxjs'
import { rejectionReporter } from '../../../../streams/products/store/serve/rejections.js'

it('the log names each refused origin or host once, and at most twenty in an hour', () => {
  const scheduler = new VirtualTimeScheduler()
  const lines: string[] = []
  const reject = rejectionReporter((what) => lines.push(what), scheduler)
  for (let i = 0; i < 100; i++) reject({ _tag: 'ForeignOrigin' }, { origin: `https://${i >> 1}.example.org` })
  expect([lines.length, lines[1]]).toEqual([20, 'A page with the origin "https://1.example.org" is refused'])
  scheduler.frame += 3_600_000
  expect(reject({ _tag: 'UnknownHost', name: 'shop' }, { host: 'shop' })).toContain('hostNames')
  expect(lines.at(-1)).toBe('A page with the host "shop" is refused')
})
