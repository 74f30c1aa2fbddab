# A worker's image. Build it in your project's directory, from the commit that submits the campaigns:
#   docker build -t campaign-worker:COMMIT -f Dockerfile .
# The project needs the NATS client in its devDependencies. List node_modules in .dockerignore.
FROM node:24-bookworm-slim
WORKDIR /project
COPY . .
RUN npm ci
USER node
# Not npx, which would stand between the worker and SIGTERM.
ENTRYPOINT ["node", "node_modules/ironkeel/bin/ironkeel.js"]
