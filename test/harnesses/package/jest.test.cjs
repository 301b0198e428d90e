const { agree } = require('./agree.cjs')
const { simulated } = require('./simulated.cjs')

it('three servers agree', () => agree(require('rxraft')))
it('an application is simulated', () => simulated(require('rxraft/store'), require('rxraft/testing')), 60_000)
