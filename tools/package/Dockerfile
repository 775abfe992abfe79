# SPDX-License-Identifier: Apache-2.0
# From the top folder: docker build -f tools/package/Dockerfile -t boato .
FROM debian:12 AS build
COPY . /source
RUN rm -rf /source/build && /source/tools/package/build --native /packages

FROM debian:12-slim
COPY --from=build /packages/*.deb /tmp/
# The manifests name this user by its number.
RUN groupadd --gid 7470 boato && useradd --uid 7470 --gid boato --home-dir /var/lib/boato --shell /usr/sbin/nologin boato
RUN apt-get update && apt-get install -y --no-install-recommends /tmp/*.deb curl && rm -rf /tmp/*.deb /var/lib/apt/lists/*
USER boato
ENV BOATO_NODE_DATA_DIR=/var/lib/boato BOATO_NODE_SOCKET_GROUP=boato
VOLUME /var/lib/boato
EXPOSE 7470
HEALTHCHECK CMD ["boato", "status", "--json"]
ENTRYPOINT ["boato"]
# Give it a key, such as: -v ./network.key:/network.key:ro -e BOATO_NETWORK_KEY_FILE=/network.key
CMD ["node", "--listen", "0.0.0.0:7470"]
