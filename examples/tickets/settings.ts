import { z } from 'zod'

const schema = z.object({
  DATA: z.string().default('data'),
  PAGE: z.string().default('page'),
  HOST: z.string().default('127.0.0.1'),
  PORT: z.coerce.number().int().min(1).max(65_000).default(8081),
  METRICS_HOST: z.string().default('127.0.0.1'),
  ID: z.string().default('n1'),
  PEERS: z.string().optional(),
  SECRET: z.string().optional(),
  MAIL_URL: z.url({ protocol: /^https?$/ }).optional(),
  VERSION: z.enum(['1', '2']).default('1'),
  ORIGINS: z.string().optional(),
})

/** The variables of the environment. The README explains them. */
export const settingsOf = (env: NodeJS.ProcessEnv) => {
  const { data, error } = schema.safeParse(env)
  if (error !== undefined) throw new Error(`Correct the environment:\n${z.prettifyError(error)}`)
  return {
    ...data,
    PEERS: data.PEERS ?? `${data.ID}=127.0.0.1:${data.PORT + 100}`,
    ORIGINS: data.ORIGINS?.split(',') ?? [`http://127.0.0.1:${data.PORT}`],
  }
}

export type Settings = ReturnType<typeof settingsOf>
