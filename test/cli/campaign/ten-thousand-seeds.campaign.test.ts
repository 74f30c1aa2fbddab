/** The large version of the failure test in queue.integration.test.ts. It prints where the workers' time went. */
import { it } from 'vitest';
import { Bench } from '../command-line.js';
import { describeWithNats, NatsServer } from './nats-server.js';
import { surviveFailures } from './survive-failures.js';

describeWithNats('a campaign of 10,000 seeds', () => {
  it('has the results of a local run, although a worker is killed and the server restarts', async (context) => {
    const bench = new Bench();
    context.onTestFinished(() => bench.clean());
    const server = await NatsServer.start(bench);
    context.onTestFinished(() => server.kill());
    const measured = await surviveFailures(bench, server, { seeds: 10_000, steps: 10, selfTests: 'real' });
    console.log(JSON.stringify(measured));
  });
});
