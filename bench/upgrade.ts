/**
 * The campaign of a rolling upgrade under load. It exits with 1 if an acknowledged increment was lost, the history is
 * not linearizable, or a judge refused a step: `npm run bench -- upgrade --from COMMIT --system SYSTEM
 * --operations 20000`.
 */
import { parseArgs } from 'node:util';
import { lastRelease } from './upgrade/earlier-build.js';
import { rollingUpgrade, upgradedSystems } from './upgrade/rolling-upgrade.js';

const { values } = parseArgs({
  options: {
    from: { type: 'string', default: lastRelease },
    system: { type: 'string', default: 'ironrsm' },
    operations: { type: 'string', default: '20000' },
  },
});
const { from } = values;
const system = upgradedSystems.find((name) => name === values.system);
if (system === undefined) throw new Error(`--system takes ${upgradedSystems.join(', ')}, not "${values.system}"`);
const report = await rollingUpgrade({ from, system, operations: Number(values.operations), inFlight: 96 });
process.stdout.write(`${JSON.stringify({ system, from, ...report })}\n`);
process.exitCode = report.mistake === null && report.violations === 0 ? 0 : 1;
