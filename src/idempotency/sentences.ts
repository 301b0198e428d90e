/** The messages of the calls whose key was refused. */
export const keySentences = {
  DifferentCommand:
    'Another command with this idempotency key has run already, so this one was not applied. Give each command its own key. If a repeat may differ, as by the time or a new name, give the option fingerprint.',
  TooManyKeys:
    'The table of idempotency keys is full, so the command was not applied. Try again when older keys have expired, or raise idempotencyKeys.maxBytes.',
}

/** With a key, a call whose outcome is unknown can be repeated. */
export const repeatAdvice = 'Repeat the call with the same idempotency key.'
