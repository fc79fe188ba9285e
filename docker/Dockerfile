# The first stage builds with `npm ci` and `npm run build`. The second contains only the runtime files.
FROM node:26-trixie-slim AS build
WORKDIR /src
COPY package.json package-lock.json .npmrc ./
COPY vendor vendor
RUN npm ci
COPY . .
RUN npm run build && npm prune --omit=dev

FROM node:26-trixie-slim
RUN useradd --system --home-dir /var/lib/ledger-node --create-home ledger \
  && install --directory --owner ledger --mode 700 /var/lib/ledger-archive
WORKDIR /opt/ledger-node
COPY --from=build /src/node_modules node_modules
COPY --from=build /src/vendor vendor
COPY --from=build /src/proto proto
COPY --from=build /src/dist dist
COPY --from=build /src/package.json /src/LICENSE /src/deploy/policy.csv /src/docker/health-check.cjs ./
RUN ln -s /opt/ledger-node/dist/cli/ledger-node.js /usr/local/bin/ledger-node \
  && ln -s /opt/ledger-node/dist/cli/ledger.js /usr/local/bin/ledger
USER ledger
VOLUME /var/lib/ledger-node
# gRPC and peers, gossip, HTTP
EXPOSE 8300/tcp 8301/udp 8000/tcp
STOPSIGNAL SIGTERM
ENV LEDGER_NODE_DATA_DIR=/var/lib/ledger-node/data
HEALTHCHECK --interval=5s --timeout=2s --start-period=30s \
  CMD ["node", "/opt/ledger-node/health-check.cjs"]
ENTRYPOINT ["ledger-node"]
