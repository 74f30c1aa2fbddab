/** `--link`, and the line that reports the costs of runs on links. */
import { defaultLink, type Link, type LinkCosts } from '../../../checks/simulator/links/link.js';
import { UsageError } from '../../../platform/outcome.js';

const settings: ReadonlyMap<string, readonly [field: keyof Link, min: number, max: number, what: string]> = new Map([
  ['rtt', ['rttMs', 0, 2000, 'milliseconds']],
  ['mbit', ['mbit', 1, 100_000, 'Mbit/s']],
  ['queue', ['queueMs', 1, 2000, 'milliseconds']],
  ['loss', ['lossPercent', 0, 20, 'a percentage']],
  ['reorder', ['reorderPercent', 0, 50, 'a percentage']],
  ['bytes', ['valueBytes', 1, 2 ** 20, 'a whole number']],
]);

export const linkHelp =
  'run on network links with a delay and a rate, without faults by default, and report the costs. The settings and their defaults are rtt=30 (ms), mbit=1000, queue=20 (ms), loss=0 (%), reorder=0 (%) and, for the values of a built-in store, bytes=300000';

/** Parses `--link`. */
export const linkFlag = (text: string): Link => {
  const link = { ...defaultLink };
  for (const part of text.split(',')) {
    const [, name = '', value = ''] = /^([^=]*)=?(.*)$/.exec(part) ?? [];
    const setting = settings.get(name);
    if (setting === undefined)
      throw new UsageError(
        `Unknown setting "${name}" in --link. Choose from ${[...settings.keys()].join(', ')}, as in rtt=30,loss=1.`,
      );
    const [field, min, max, what] = setting;
    link[field] = Number(value);
    if (!(name === 'bytes' ? /^\d+$/ : /^\d+(\.\d+)?$/).test(value) || link[field] < min || link[field] > max)
      throw new UsageError(`${name} in --link takes ${what} from ${min} to ${max}, not "${value}".`);
  }
  return link;
};

/** The inverse of `linkFlag`. */
export const linkText = (link: Link): string =>
  [...settings].map(([name, [field]]) => `${name}=${link[field]}`).join(',');

const labels: Readonly<Record<keyof LinkCosts, string>> = {
  wireBytes: 'wire bytes',
  wirePerByte: 'wire bytes per payload byte',
  overflows: 'queue overflows',
  elections: 'elections',
  failedCalls: 'failed calls',
  slowestCallMs: 'slowest call in ms',
  transfers: 'state transfers',
  catchUpMs: 'catch-up in ms',
};

/** The report's line. */
export const linkLine = (costs: LinkCosts): string => {
  const names = (Object.keys(labels) as (keyof LinkCosts)[]).filter((name) => costs[name] !== undefined);
  return `network, at worst: ${names.map((name) => `${labels[name]} ${costs[name]}`).join(', ')}`;
};
