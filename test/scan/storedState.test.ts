import { expect, it } from '@jest/globals'
import { either } from 'fp-ts'
import { encodeUtf8 } from '../../src/platform.js'
import { annotate, noBytes } from '../../src/raft/annotated.js'
import * as Kind from '../../src/raft/annotatedKinds.js'
import { cutIntoPieces, writeJson } from '../../src/scan/annotation.js'
import { storedStateOf } from '../../src/scan/storedState.js'

const state = { text: 'long enough for several pieces' }
const whole = annotate(Kind.State, noBytes, writeJson({ state }))
const withoutOutcome = encodeUtf8('1')

it('gives no older state if a later command lacks its outcome', () => {
  expect(storedStateOf(null, [whole, withoutOutcome])).toEqual(either.left('Reducer'))
})

it('needs no reducer for the commands before a whole state, which may come in pieces', () => {
  const [pieces, rest] = cutIntoPieces(whole, 30)
  expect(storedStateOf(encodeUtf8('0'), [withoutOutcome, ...pieces, rest])).toEqual(either.right({ state, isEncoded: false }))
})
