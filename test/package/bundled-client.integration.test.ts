/** A client program that a bundler has joined into files, which run without any `node_modules`. */
import { resolve } from 'node:path';
import { build } from 'rolldown';
import { expect, it, onTestFinished } from 'vitest';
import { campaignOnly } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { serviceCluster } from '../service/releases.js';

it.each([['es', 'mjs'], ...campaignOnly(['cjs', 'cjs'])])(
  'connect works in a bundle of format %s',
  async (format, extension) => {
    const bench = new Bench();
    onTestFinished(() => bench.clean());
    const module = bench.file(
      'visits.mjs',
      `import { S, service } from 'ironkeel';
export default service({ name: 'visits', init: 0, requests: { visit: { returns: S.nat, apply: (n) => [n + 1, n + 1] } } });`,
    );
    const input = bench.file(
      'client.mjs',
      `import { connect, serve } from 'ironkeel'; import api from './visits.mjs';
const config = process.argv[2];
connect(config, { api, timeoutMs: 60000 }).then(async (client) => {
  console.log(await client.visit());
  await client.close();
  console.log(await connect(config).catch(String));
  console.log(await serve(config, { node: 'a' }).catch(String));
});`,
    );
    const names = `[name].${extension}`;
    const output = { dir: `${bench.folder}/out`, format, entryFileNames: names, chunkFileNames: names };
    const alias = { ironkeel: resolve('dist/src/index.js') };
    await build({ input, platform: 'node', resolve: { alias }, logLevel: 'silent', output });
    const cluster = await serviceCluster(bench, 'ironrsm', 'test', 'a');
    await cluster.serve('a', module);
    const { stdout, stderr } = await bench.startWith({ program: `${output.dir}/client.${extension}` }, [
      cluster.config(module),
    ]).ended;
    expect(stdout + stderr).toMatch(
      /^1\n.*pass it to connect as \{ api \}.*\n.*mark the package ironkeel as external\n$/,
    );
  },
);
