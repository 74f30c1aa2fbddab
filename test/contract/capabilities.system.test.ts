/** Declarations of capabilities, and the manual's table of them. `vitest -u` rewrites the table. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { systemNamed, systemNames } from '../../src/cluster/registry/systems.js';
import { capabilityNames } from '../../src/define/capabilities.js';
import { systemOf } from '../../src/define/define-system.js';
import { lock } from '../../systems/lock/system.js';
import { exampleFile } from '../mpcal/examples/models.js';

const page = fileURLToPath(new URL('../../docs/nodes.md', import.meta.url));

it('lists the capabilities of every system in the manual', async () => {
  const examples = (['pbkvs', 'raftkvs'] as const).map((name) => exampleFile(name, 'cluster.yaml'));
  const systems = await Promise.all([...systemNames(), ...examples].map(systemNamed));
  const capable = systems.filter(({ capabilities }) => Object.keys(capabilities).length > 0);
  const row = (cells) => `| ${cells.join(' | ')} |`;
  const cell = (declared) => (declared === true ? 'Yes' : declared ? `No. ${declared.except}` : 'No');
  const others = systems.filter((system) => !capable.includes(system)).map(({ name }) => `\`${name}\``);
  const table = [
    row(['System', ...capabilityNames.map((name) => `\`${name}\``)]),
    `|---${'|---'.repeat(capabilityNames.length)}|`,
    ...capable.map(({ name, capabilities }) =>
      row([`\`${name}\``, ...capabilityNames.map((of) => cell(capabilities[of]))]),
    ),
    `\nThese systems have none: ${others.join(', ')}.\n`,
  ].join('\n');
  const text = readFileSync(page, 'utf8');
  const generated = /(?<=<!-- generated: .* -->\r?\n)[\s\S]*(?=<!-- end -->)/;
  expect(text).toMatch(generated);
  await expect(text.replace(generated, table)).toMatchFileSnapshot(page);
});

it.each([
  [{ ttl: true }, 'there is no capability "ttl"'],
  [{ snapshots: true }, 'needs the part "snapshots"'],
  [{ deadlines: false }, 'the reason why'],
  [{ deadlines: { except: ' ' } }, 'the reason why'],
])('refuses the declaration %j', (capabilities, message) => {
  expect(() => systemOf({ ...lock.parts, capabilities })).toThrow(message);
});
