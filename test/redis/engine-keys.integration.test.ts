/** KEYS on a real node of an engine. */
import { expect, it, onTestFinished } from 'vitest';
import { protocolVersion } from '../../systems/ironrsm/shared/messages.js';
import { engineGateways } from './engine-gateways.js';
import { PipelinedClient } from './pipelined-client.js';
import { fill, whileRenaming } from './renames.js';

it('KEYS lists a key that is being renamed under exactly one name', async () => {
  const port = await engineGateways.raft(protocolVersion);
  const reader = new PipelinedClient(port);
  const worker = new PipelinedClient(port);
  onTestFinished(() => {
    reader.close();
    worker.close();
  });
  await fill(reader, 'm:', 3000);
  await reader.ask('SET', 'a:job', 'v');
  await whileRenaming(worker, ['a:job', 'z:job'], async () => {
    for (let i = 0; i < 20; i++) expect(await reader.ask('KEYS', '*:job')).toHaveProperty('items.length', 1);
  });
});
