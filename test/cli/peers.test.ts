import { describe, expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { readPeer } from '../../cli/config/peer.js'
import { fromText } from '../../cli/config/settings.js'
import { resolvedReplica } from '../../streams/replica/options.js'

const clean = ['n1=10.0.0.1:7501/7401', 'n2=[fd00::2]:7501/7401', 'n3=n3.example:7501/7401']
const resolved = (peers: string, more = {}) => resolvedReplica({ id: 'n1', data: 'data', secret: 'x'.repeat(32), peers, ...more })
const ofCommand = (text: string) => either.traverseArray(readPeer)(fromText('peers', text) as string[])

describe('the command and the library read peers alike', () => {
  it.each([
    `${clean.join()},`,
    `${clean.join('\r\n')}\r\n`,
    clean.join(' '),
    clean.join(', ').replaceAll('=', ' = '),
    clean.join().replace('n3=', ''),
  ])('%j', (text) => {
    expect(ofCommand(text)).toEqual(either.right([expect.anything(), expect.anything(), expect.anything()]))
    expect(ofCommand(text)).toEqual(ofCommand(clean.join()))
    expect(Object.fromEntries(resolved(text).peers)).toEqual({
      n1: { host: '10.0.0.1', port: 7501 },
      n2: { host: 'fd00::2', port: 7501 },
      n3: { host: 'n3.example', port: 7501 },
    })
  })

  it.each([
    ['N1=10.0.0.1:7501/7401', 'must match [a-z0-9]'],
    ['10.0.0.1:7501/7401', 'needs a name'],
    ['n1=http://10.0.0.1:7501/7401', 'without a scheme'],
    ['n1=fd00::1:7501/7401', 'needs brackets'],
    ['fd00::1:7501', 'needs brackets'],
    ['n1:host:7501/7401', 'as in n1=host:7501/7401'],
    ['n1=host:host:7501', 'write a host and a port'],
    ['n1=10.0.0.1:75010/7401', 'from 1 to 65535'],
    [clean.join(';'), 'commas between them'],
    [`"${clean[0]}"`, 'without quotes'],
  ])('and name the mistake in %j', (text, cause) => {
    expect(ofCommand(text)).toEqual(either.left(expect.stringContaining(cause)))
    expect(() => resolved(text)).toThrow(cause)
  })
})

describe('a replica', () => {
  it.each([
    ['n1=10.0.0.1,n2=10.0.0.2,n3=10.0.0.3', '0.0.0.0'],
    ['n1.example,n2.example,n3.example', '::'],
    ['n1=127.0.0.1:1,n2=127.0.0.1:2,n3=127.0.0.1:3', '127.0.0.1'],
  ])('among %s listens on %s', (peers, host) => expect(resolved(peers).listen?.host).toBe(host))

  it.each(['0.0.0.0:7501', '[::]:7501', '[0:0:0:0:0:0:0:0]', { host: '0.0.0.0', port: 7501 }])('refuses the address %j', (address) =>
    expect(() => resolved(clean.join(), { address })).toThrow('belongs in `listen`'),
  )

  it('refuses 0.0.0.0 among founders on other machines, and takes it for the only one', () => {
    expect(() => resolved('n1=0.0.0.0,n2=10.0.0.2,n3=10.0.0.3')).toThrow('belongs in `listen`')
    expect(resolved('n1=0.0.0.0', { address: '0.0.0.0' }).listen?.host).toBe('0.0.0.0')
  })
})
