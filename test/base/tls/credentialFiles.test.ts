import { afterAll, describe, expect, it } from '@jest/globals'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { concatMap, firstValueFrom, lastValueFrom, ReplaySubject, Subject, take, tap, toArray } from 'rxjs'
import { certify, newAuthority } from '../../../cli/certificates/certificate.js'
import { VirtualScheduler } from '../../../streams/base/time/heapScheduler.js'
import { credentialFiles } from '../../../streams/base/tls/credentialFiles.js'

const directory = mkdtempSync(join(tmpdir(), 'rxraft-credentials-'))
afterAll(() => rmSync(directory, { recursive: true }))

const valid = { from: new Date(0), until: new Date(Date.UTC(2100, 0)) }
const authority = await newAuthority('test', valid)
const n1 = { name: 'n1', proves: ['n1'] }
const [first, second] = [await certify(authority, n1, valid), await certify(authority, n1, valid)]
const at = (file: string): string => join(directory, file)
const files = { ca: at('ca.pem'), cert: at('n1.pem'), key: at('n1.key') }
writeFileSync(files.ca, authority.cert)

describe('credentials in files', () => {
  it('are renewed as soon as they fit together again', async () => {
    writeFileSync(files.cert, first.cert)
    writeFileSync(files.key, first.key)
    const trouble$ = new Subject<string>()
    const warnings = lastValueFrom(
      trouble$.pipe(
        take(1),
        tap(() => writeFileSync(files.key, second.key)),
        toArray(),
      ),
    )
    const credentials$ = credentialFiles(files, { everyMs: 1, onTrouble: (message) => trouble$.next(message) })
    // The new certificate is there before its key.
    const seen$ = credentials$.pipe(
      concatMap((credentials, i) => {
        if (i === 0) writeFileSync(files.cert, second.cert)
        return [credentials]
      }),
      take(2),
      toArray(),
    )
    const ca = authority.cert
    expect(await lastValueFrom(seen$)).toEqual([
      { ca, ...first },
      { ca, ...second },
    ])
    expect(await warnings).toEqual([
      expect.stringMatching(/cannot be used \(.*key values mismatch\).* What was there before stays in use\.$/),
    ])
  })

  it.each([
    ['are missing', { ...files, key: at('none.key') }, /none.key cannot be read \(ENOENT/],
    ['hold no authority', { ...files, ca: files.key }, /cannot be used/],
  ])('that %s at the beginning are an error', async (_, wrong, message) => {
    await expect(firstValueFrom(credentialFiles(wrong))).rejects.toEqual({
      _tag: 'CredentialsUnusable',
      message: expect.stringMatching(message),
    })
  })

  it('are read every ten seconds', async () => {
    const scheduler = new VirtualScheduler()
    const seen$ = new ReplaySubject<unknown>(1)
    writeFileSync(files.cert, first.cert)
    writeFileSync(files.key, first.key)
    const reading = credentialFiles(files, { scheduler }).subscribe(seen$)
    scheduler.runUntil(0)
    expect(await firstValueFrom(seen$)).toMatchObject(first)
    expect([scheduler.step(9_999), scheduler.step(10_000)]).toEqual([false, true])
    reading.unsubscribe()
  })

  it.each([
    ['everyMs', { everyMs: 0 }, 'must be a whole number above 0, not 0'],
    ['onTrouble', { onTrouble: 'log' as never }, 'must be a function, not "log"'],
    ['scheduler', { scheduler: {} as never }, 'must be an object with now and schedule, not an object'],
  ])('are not read with a wrong option: %s', (option, options, sentence) => {
    expect(() => credentialFiles(files, options)).toThrow(`${option}: ${sentence}`)
  })
})
