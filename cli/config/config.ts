import { either, function as F } from 'fp-ts'
import * as t from 'io-ts'
import { jsonIn } from '../json.js'
import { flagOf, type SettingName, settingNames, variableOf } from './names.js'
import { codecs, fromText, isPath, type Settings } from './settings.js'
import { isMeant } from './misspelt.js'

/** Texts by the name of the setting, from the environment and from flags. */
export type Texts = Partial<Record<SettingName, string>>

export interface Sources {
  /** The file's name and contents; null if there is none. */
  readonly file: {
    readonly name: string
    readonly text: string
    /** Finds a file or directory that the configuration names. Default: as it stands there. */
    readonly pathOf?: (path: string) => string
  } | null
  readonly env: Readonly<Record<string, string | undefined>>
  readonly flags: Texts
}

/** Merges the file, the environment and the flags, in this order. Left: every mistake as a sentence with its source. */
export const configOf = ({ file, env: all, flags }: Sources): either.Either<ReadonlyArray<string>, Settings> => {
  const env = withoutLinks(all)
  const layers = [
    file === null ? either.right({}) : either.map(located(file.pathOf))(fromFile(file.name, file.text)),
    misspelt(env),
    fromTexts(variablesIn(env), variableOf),
    fromTexts(flags, flagOf),
  ]
  const mistakes = layers.flatMap((layer) => (either.isLeft(layer) ? layer.left : []))
  return mistakes.length > 0
    ? either.left(mistakes)
    : either.right(layers.reduce<Settings>((all, layer) => ({ ...all, ...valueOf(layer) }), {}))
}

type Layer = either.Either<ReadonlyArray<string>, Settings>

const valueOf = (layer: Layer): Settings => (either.isRight(layer) ? layer.right : {})

const located =
  (pathOf: (path: string) => string = F.identity) =>
  (settings: Settings): Settings =>
    Object.fromEntries(
      Object.entries(settings).map(([name, value]) => [
        name,
        isPath(name as SettingName) && typeof value === 'string' ? pathOf(value) : value,
      ]),
    )

/**
 * Kubernetes gives each container the addresses of the services around it. For one named `rxraft-etcd` it sets
 * `RXRAFT_ETCD_PORT`.
 */
const withoutLinks = (env: Sources['env']): Sources['env'] =>
  Object.fromEntries(Object.entries(env).filter(([name, value]) => !(name.endsWith('_PORT') && /^(tcp|udp|sctp):/.test(value ?? ''))))

/** An empty variable counts as not set. */
const variablesIn = (env: Sources['env']): Texts =>
  Object.fromEntries(settingNames.flatMap((name) => (env[variableOf(name)] ? [[name, env[variableOf(name)]]] : [])))

/**
 * Finds variables such as `RXRAFT_PORTBASE`. Other unknown names are no mistake: a container may get
 * `RXRAFT_SERVICE_HOST` from its surroundings.
 */
const misspelt = (env: Sources['env']): Layer => {
  const bare = (variable: string): string => variable.replaceAll('_', '').toUpperCase()
  const known = new Map(settingNames.map((name) => [bare(variableOf(name)), variableOf(name)]))
  const mistakes = Object.keys(env).flatMap((variable) => {
    const meant = variable.startsWith('RXRAFT') ? known.get(bare(variable)) : undefined
    return meant === undefined || meant === variable ? [] : [`${variable} is not a setting: did you mean ${meant}?`]
  })
  return mistakes.length > 0 ? either.left(mistakes) : either.right({})
}

const fromTexts = (texts: Texts, sourceOf: (name: SettingName) => string): Layer =>
  decodeAll(
    settingNames.flatMap((name) => {
      const text = texts[name]
      return text === undefined ? [] : [{ name, source: sourceOf(name), value: fromText(name, text) }]
    }),
  )

const hintFor = (name: string): string => {
  const meant = settingNames.find((known) => isMeant(known, name))
  return meant === undefined ? `; there are ${settingNames.join(', ')}` : `: did you mean ${meant}?`
}

const fromFile = (file: string, text: string): Layer => {
  const json = jsonIn(file, text)
  if (either.isLeft(json)) return either.left([json.left])
  if (!t.UnknownRecord.is(json.right) || Array.isArray(json.right))
    return either.left([`${file} holds ${shown(json.right)}, not an object of settings`])
  const given = Object.entries(json.right)
  const strange = given
    .filter(([name]) => !Object.hasOwn(codecs, name))
    .map(([name]) => `${file}: ${name} is not a setting${hintFor(name)}`)
  const decoded = decodeAll(
    given
      .filter(([name]) => Object.hasOwn(codecs, name))
      .map(([name, value]) => ({ name: name as SettingName, source: `${file}: ${name}`, value })),
  )
  return strange.length === 0 ? decoded : either.left([...strange, ...(either.isLeft(decoded) ? decoded.left : [])])
}

interface Given {
  readonly name: SettingName
  readonly source: string
  readonly value: unknown
}

const decodeAll = (given: ReadonlyArray<Given>): Layer => {
  const decoded = given.map(({ name, source, value }) =>
    F.pipe(
      (codecs[name] as t.Type<unknown, unknown>).decode(value),
      either.bimap(
        (errors) => errors.map((error) => sentence(source, error)),
        (right) => [name, right] as const,
      ),
    ),
  )
  const mistakes = decoded.flatMap((one) => (either.isLeft(one) ? one.left : []))
  return mistakes.length > 0
    ? either.left(mistakes)
    : either.right(Object.fromEntries(decoded.flatMap((one) => (either.isRight(one) ? [one.right] : []))) as Settings)
}

/** `rxraft.config.json: peers/1 is "n2", not NAME=HOST:PEER-PORT/HTTP-PORT`. */
const sentence = (source: string, { value, context, message }: t.ValidationError): string => {
  const path = context.slice(1).map(({ key }) => key)
  const expected = context[context.length - 1]?.type.name ?? 'a setting'
  return `${[source, ...path].join('/')} is ${shown(value)}, not ${expected}${message === undefined ? '' : `: ${message}`}`
}

const shown = (value: unknown): string => {
  const json = value === undefined ? 'missing' : JSON.stringify(value)
  return json.length <= 60 ? json : `${json.slice(0, 59)}…`
}
