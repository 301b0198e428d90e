import { createServer } from 'node:http'

/** Answers `/ROUTE/ARGUMENT` with the JSON of the route's result. After a 504, a command may yet take effect. */
export const serveRoutes = (routes, port) =>
  createServer(async ({ url }, res) => {
    const [, route, argument] = url.split('/').map(decodeURIComponent)
    const [status, value] = await Promise.resolve(routes[route](argument)).then(
      (result) => [200, result ?? null],
      (error) => [504, error.message],
    )
    res.writeHead(status).end(JSON.stringify(value))
  }).listen(Number(port), '127.0.0.1')
