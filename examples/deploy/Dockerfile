# Runs one node. Build the package first, in a checkout: npm pack --pack-destination examples/deploy
FROM node:26-bookworm-slim
COPY ironkeel-*.tgz /tmp/
RUN npm install --global --omit=dev /tmp/ironkeel-*.tgz && rm /tmp/ironkeel-*.tgz
# Compose runs a node as the owner of its secret files, who may be any user. The node keeps its own files private.
RUN mkdir -p /data && chown node:node /data && chmod 1777 /data
USER node
WORKDIR /data
VOLUME /data
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=5s --timeout=3s --start-period=60s CMD node -e "fetch('http://127.0.0.1:9464/livez').then((r) => process.exit(r.ok ? 0 : 1), () => process.exit(1))"
ENTRYPOINT ["ironkeel"]
CMD ["--help"]
