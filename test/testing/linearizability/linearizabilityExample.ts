import { checkLinearizability, keyValueModel } from 'rxraft/testing'

const put = (value: string) => ({ _tag: 'Put', value }) as const
const result = checkLinearizability(
  [
    { client: 'a', key: 'x', call: 10, return: 20, input: put('1'), output: null },
    { client: 'b', key: 'x', call: 30, return: 40, input: put('2'), output: null },
    { client: 'c', key: 'x', call: 15, return: null, input: { _tag: 'Append', value: '3' } },
    { client: 'd', key: 'x', call: 50, return: 60, input: { _tag: 'Get' }, output: '1' },
  ],
  keyValueModel,
)
export const text = result._tag === 'Illegal' ? result.text : result._tag
