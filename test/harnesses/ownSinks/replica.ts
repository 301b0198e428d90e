// The bundler would drop a static import, because the package declares no side effects.
export const started = await import('../../../examples/own-sinks/main.js')
