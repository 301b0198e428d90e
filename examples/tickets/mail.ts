export interface Mail {
  readonly to: string
  readonly text: string
}

/** A mail can be sent twice, and then has the same key. The mail service delivers one mail for each key. */
export type SendMail = (mail: Mail, how: { readonly key: string; readonly signal: AbortSignal }) => Promise<void>

/** Posts each mail as JSON. Without a URL it prints them. */
export const mailTo =
  (url: string | undefined): SendMail =>
  async (mail, { key, signal }) => {
    const body = JSON.stringify(mail)
    if (url === undefined) {
      console.log(`Mail ${key}: ${body}`)
      return
    }
    const response = await fetch(url, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'idempotency-key': key },
      body,
      signal,
    })
    await response.body?.cancel()
    if (!response.ok) throw new Error(`The mail service has answered with ${response.status}.`)
  }
