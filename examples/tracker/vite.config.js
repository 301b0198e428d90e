import { env } from 'node:process'
import react from '@vitejs/plugin-react'

export default {
  plugins: [react()],
  // One script, which the service worker finds in the HTML.
  build: { rolldownOptions: { output: { codeSplitting: false } } },
  server: {
    proxy: { '/store': { target: `ws://127.0.0.1:${env.PORT ?? 8081}`, ws: true } },
    watch: { ignored: ['**/data/**'] },
  },
}
