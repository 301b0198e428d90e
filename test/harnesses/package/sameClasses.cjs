const { equal } = require('node:assert/strict')

/** A class is one object through every entry, and has its own name. */
exports.sameClasses = (entries) => {
  const classes = Object.values(entries)
    .flatMap(Object.entries)
    .filter(([, value]) => typeof value === 'function' && /^class\b/.test(String(value)))
  // The root entry has this class only under its former name.
  const byName = new Map([...classes, ['WriteProgress', entries.index.Durable]])
  for (const [name, value] of classes) {
    equal(value, byName.get(name), `There are two classes ${name}.`)
    equal(value, byName.get(value.name), `${name} calls itself ${value.name}.`)
  }
}
