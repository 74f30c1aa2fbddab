# A worker's image. Copy this file and Dockerfile.dockerignore into your project, and build it there, from the commit
# that submits the campaigns:
#   docker build -t campaign-worker:COMMIT .
# The project needs the NATS client in its devDependencies. The build sees only the project's directory, so if
# package.json installs ironkeel from a file elsewhere, bring that file in first:
#   cp /path/to/ironkeel-VERSION.tgz . && npm install ./ironkeel-VERSION.tgz
FROM node:26-bookworm-slim
WORKDIR /project
COPY . .
RUN npm ci
USER node
# Not npx, which would stand between the worker and SIGTERM.
ENTRYPOINT ["node", "node_modules/ironkeel/bin/ironkeel.js"]
