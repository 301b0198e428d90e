/**
 * A text without its byte order mark, and with `\n` at the end of each line: editors and Git on Windows write the mark
 * and `\r\n`.
 */
export const plainText = (text: string): string => text.replace(/^\uFEFF/, '').replace(/\r\n?/g, '\n')
