/**
 * Frees the memory of bytes that nothing else uses. The garbage collector would let tens of megabytes of such buffers
 * pile up first, and a process seldom gives that memory back. Node 20 lacks the means, so there it does nothing.
 */
export const freeBytes = ({ buffer }: { readonly buffer: ArrayBufferLike & { transfer?(length: number): unknown } }): void =>
  void buffer.transfer?.(0)
