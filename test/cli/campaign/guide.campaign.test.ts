/** The commands for campaigns in docs/test.md work as printed, with a free port in place of 4222. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { freePorts, releasePorts } from '../../../src/tools/processes/free-ports.js';
import { stepsIn } from '../../guides/page-steps.js';
import { follow } from '../../guides/reader-shell.js';
import { describeWithNats, natsServerProgram } from './nats-server.js';

describeWithNats('the guide to campaigns', () => {
  it('has working commands', async () => {
    const ports = await freePorts(1);
    releasePorts(ports);
    const page = 'docs/test.md';
    const text = readFileSync(new URL(`../../../${page}`, import.meta.url), 'utf8')
      .replaceAll('4222', String(ports[0]))
      .replace(/^nats-server /m, `${natsServerProgram} `)
      .replace(
        /^export NATS_URL.*/m,
        '$&\nuntil grep -qs "Server is ready" nats.log; do sleep 0.1; done\nexport IRONKEEL_PROGRESS=0',
      );
    const steps = stepsIn(page, text).filter(({ heading }) => heading === 'Run a campaign on many machines');
    expect(steps.some(({ output }) => output !== undefined)).toBe(true);
    expect(await follow(steps)).toEqual([]);
  });
});
