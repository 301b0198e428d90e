import { messageOf } from './message.js'

/** The token of a user of the store, or a sentence that says why there is none. */
export const logIn = async (name: string, password: string): Promise<{ readonly token: string } | string> => {
  try {
    const response = await fetch('v1/login', { method: 'POST', body: JSON.stringify({ name, password }) })
    return response.ok ? ((await response.json()) as { readonly token: string }) : await messageOf(response)
  } catch {
    return 'The server does not answer.'
  }
}
