import { domainToASCII } from 'node:url'

/**
 * A host name as DNS has it and as browsers send it: `zürich.example` is `xn--zrich-kva.example`. Everything else stays
 * as it is.
 */
export const hostName = (text: string): string =>
  /[^!-~]/.test(text) && /^[\p{L}\p{M}\p{N}._-]+$/u.test(text) ? domainToASCII(text) : text
