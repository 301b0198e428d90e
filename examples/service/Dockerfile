# An image of the rxraft command. Build it in the root of the project:
#   docker build --file examples/service/Dockerfile --tag rxraft:local .
FROM node:26-slim AS package
WORKDIR /build
COPY . .
RUN npm ci && mkdir /package && npm pack --pack-destination /package

FROM node:26-slim
COPY --from=package /package /package
# --etcd-port needs @bufbuild/protobuf.
RUN npm install --global /package/*.tgz rxjs@7 @bufbuild/protobuf@2 && rm -r /package \
  && install --directory --owner node /var/lib/rxraft
USER node
WORKDIR /var/lib/rxraft
VOLUME /var/lib/rxraft
EXPOSE 2379 7401 7501
ENTRYPOINT ["rxraft"]
CMD ["serve"]
