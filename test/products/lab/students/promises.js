// A key/value service of its own shape: its clerk answers with promises.
import { firstValueFrom } from 'rxjs'
import { makeClerk as makeOther, startKvServer } from 'rxraft/lab'

export { startKvServer }

export const makeClerk = (servers) => {
  const clerk = makeOther(servers)
  return {
    get: async (key) => firstValueFrom(clerk.get(key)),
    put: async (key, value) => firstValueFrom(clerk.put(key, value)),
    append: async (key, value) => firstValueFrom(clerk.append(key, value)),
  }
}
