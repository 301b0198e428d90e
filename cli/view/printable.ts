export * from '../../streams/base/text/printable.js'
