/** Kills the leaders of two groups during a move, and reports the longest pause: `npm run bench -- group-failover`. */
import { parseArgs } from 'node:util';
import { groupFailover } from './group-failover/scenario.js';

const { values: flags } = parseArgs({
  options: {
    clients: { type: 'string', default: '12' },
    'think-ms': { type: 'string', default: '5' },
    commands: { type: 'string', default: '2000' },
    runs: { type: 'string', default: '5' },
  },
});

const options = {
  clients: Number(flags.clients),
  thinkMs: Number(flags['think-ms']),
  commands: Number(flags.commands),
};
for (let run = 0; run < Number(flags.runs); run++) {
  const result = await groupFailover(options);
  console.log(JSON.stringify(result));
  const { lost, violations, errors, linearizable } = result;
  if (lost + violations + errors.length > 0 || linearizable !== 'linearizable') process.exitCode = 1;
}
