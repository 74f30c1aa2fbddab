# The image of a service's nodes, for `ironkeel config new --compose` or `--kubernetes`.
# Copy this file and service.Dockerfile.dockerignore into your project, and build it there:
#   docker build --file service.Dockerfile --tag ironkeel:local .
# The build sees only the project's directory, so if package.json installs ironkeel from a file, keep that file there.
FROM node:26-bookworm-slim
COPY . /app
RUN cd /app && npm ci --omit=dev
ENV PATH=/app/node_modules/.bin:$PATH
# Compose runs a node as the owner of its secret files, who may be any user. The node keeps its own files private.
RUN mkdir -p /data && chown node:node /data && chmod 1777 /data
USER node
WORKDIR /data
VOLUME /data
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=5s --timeout=3s --start-period=60s CMD node -e "fetch('http://127.0.0.1:9464/livez').then((r) => process.exit(r.ok ? 0 : 1), () => process.exit(1))"
ENTRYPOINT ["ironkeel"]
CMD ["--help"]
