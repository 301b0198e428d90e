import { expect, it } from '@jest/globals'
import { jsonPieces, toJson, withoutBareMarks } from '../../../../src/values/json.js'

const bare = (parts: object): object => Object.assign(Object.create(null) as object, parts)

it('the marks of bare objects can be taken out of each piece by itself', () => {
  const value = bare({ a: bare({ n: 1 }), empty: bare({}), list: [bare({ 1: 2 })] })
  expect([...jsonPieces(value, 4)].map(withoutBareMarks).join('')).toBe(toJson(value))
})
