# An image of app.mjs. Build it in the root of the project:
#   docker build --file examples/app/Dockerfile --tag app:local .
# Your own app needs only the second stage, with `npm ci`.
FROM node:26-slim AS package
WORKDIR /build
COPY . .
RUN npm ci && mkdir /package && npm pack --pack-destination /package

FROM node:26-slim
WORKDIR /app
COPY --from=package /package /package
RUN npm install /package/*.tgz rxjs@7 zod@4 && rm -r /package && install --directory --owner node /data /archive
COPY examples/app/app.mjs .
USER node
VOLUME /data /archive
EXPOSE 3000 7501 9464
# The heap is six times the maxStateBytes of app.mjs.
CMD ["node", "--max-old-space-size=384", "app.mjs"]
