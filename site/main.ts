/** `npm run site`: installs the site's tools if needed, builds the manual, and serves it on loopback. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { installTools } from './install.ts';
import { notFoundPage } from './not-found.ts';

const usage = `Usage: npm run site -- [--build] [--port PORT] [--root DIRECTORY]
  --build           only build the site, in site/dist
  --port PORT       serve on this port of 127.0.0.1; 0 takes a free one (default: 4173)
  --root DIRECTORY  render the manual of another checkout, into its site/dist`;

const fail = (code: number, message: string): never => {
  console.error(message);
  process.exit(code);
};

const readOptions = (): { build: boolean; help: boolean; port: string; root: string } => {
  try {
    return parseArgs({
      options: {
        build: { type: 'boolean', default: false },
        help: { type: 'boolean', default: false },
        port: { type: 'string', default: '4173' },
        root: { type: 'string', default: join(import.meta.dirname, '..') },
      },
    }).values;
  } catch (error) {
    return fail(2, `${(error as Error).message}\n${usage}`);
  }
};

const serve = async (directory: string, port: number): Promise<void> => {
  const { default: sirv } = await import('sirv');
  // In `dev` mode, the server reads each file when it is requested, so it also serves a later build.
  const onNoMatch = (_: IncomingMessage, response: ServerResponse): void => {
    response.writeHead(404, { 'content-type': 'text/html; charset=utf-8' }).end(notFoundPage);
  };
  const server = createServer(sirv(directory, { dev: true, dotfiles: true, onNoMatch })).listen(port, '127.0.0.1');
  await once(server, 'listening').catch((error: Error) =>
    fail(1, `${error.message}\nChoose another port: npm run site -- --port 0`),
  );
  console.log(`Serving the manual until Ctrl-C: http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
};

const options = readOptions();
if (options.help) {
  console.log(usage);
  process.exit(0);
}
if (!/^\d+$/.test(options.port) || Number(options.port) > 65535) {
  fail(2, `--port must be a number from 0 to 65535, not "${options.port}".`);
}
if (!installTools())
  fail(1, "The site's tools could not be installed. The first run needs access to the npm registry.");

// These modules import the tools, so they can be loaded only now.
const { readManual } = await import('./manual.ts');
const { writeSite } = await import('./write.ts');

const root = resolve(options.root);
const output = join(root, 'site', 'dist');
const manual = readManual(root);
if (manual.problems.length > 0) fail(1, `${manual.problems.join('\n')}\nThe site was not built.`);
await writeSite(manual, root, output);
console.log(`Built ${manual.pages.size} pages in ${output}`);
if (!options.build) await serve(output, Number(options.port));
