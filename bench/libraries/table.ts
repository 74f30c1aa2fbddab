/** Parts of a service, each on a real package, written as that package's users write them. */

/** One library's part of a service. */
export interface Library {
  readonly name: string;
  /** The package in this checkout's `node_modules`. */
  readonly package: string;
  /**
   * A module that exports `step(own, n, rate)`. It returns its next part of the state, which starts as `{}`, and a
   * text. `n` grows with each call, and `rate` is the service's logic.
   */
  readonly module: string;
  /** Further files of the application. They may change together with the logic. */
  readonly files?: (rate: number) => Readonly<Record<string, string>>;
  /** What a program that embeds the node does with the same package, before it calls `serve`. */
  readonly program: string;
  /** Whether that program shares a CommonJS instance or a global variable with the service. */
  readonly isShared: boolean;
  readonly isAddon?: boolean;
  /** Set if the module is TypeScript, which Node loads with this package. */
  readonly loader?: string;
}

export const libraries: readonly Library[] = [
  {
    name: 'moment',
    package: 'moment',
    // Only the calls from 6 on load the further locales, so a stored copy is the first to need them.
    module: `import moment from 'moment';
import 'moment/locale/de.js';
const lazy = ['fr', 'es', 'it', 'nl', 'pl', 'sv', 'fi', 'cs', 'da', 'pt', 'ro'];
export const step = (own, n, rate) => {
  const due = moment.utc('2024-01-31').add(n * rate, 'days');
  const locale = n < 6 || n % 2 === 0 ? 'de' : lazy[n % lazy.length];
  return [{ due: due.toISOString() }, due.format('LL') + ', ' + due.clone().locale(locale).format('dddd LL')];
};`,
    program: `import moment from 'moment';
console.log(moment.utc(0).format('LL'));`,
    isShared: true,
  },
  {
    name: 'dayjs',
    package: 'dayjs',
    module: `import dayjs from 'dayjs';
import quarterOfYear from 'dayjs/plugin/quarterOfYear.js';
import utc from 'dayjs/plugin/utc.js';
dayjs.extend(utc);
dayjs.extend(quarterOfYear);
export const step = (own, n, rate) => {
  const due = dayjs.utc(own.due ?? '2024-01-31').add(n * rate, 'day');
  return [{ due: due.format('YYYY-MM-DD') }, due.format('D MMM YYYY') + ' Q' + due.quarter()];
};`,
    program: `import dayjs from 'dayjs';
import advancedFormat from 'dayjs/plugin/advancedFormat.js';
dayjs.extend(advancedFormat);
console.log(dayjs(0).format('Do'));`,
    isShared: true,
  },
  {
    name: 'zod',
    package: 'zod',
    // zod keeps its configuration in a global variable, which each build sets differently.
    module: `import { z } from 'zod';
import { rate as configured } from './rate.mjs';
z.config(configured % 2 === 0 ? z.locales.de() : z.locales.fr());
const order = z.object({ count: z.number().int().max(40), email: z.email(), note: z.string().default('none') });
export const step = (own, n, rate) => {
  const parsed = order.safeParse({ count: (n * rate) % 60, email: n % 3 === 0 ? 'nobody' : 'ann@example.com' });
  return parsed.success ? [parsed.data, 'valid'] : [own, parsed.error.issues.map(({ message }) => message).join('; ')];
};`,
    program: `import { z } from 'zod';
console.log(z.coerce.number().parse('8080'));`,
    isShared: true,
  },
  {
    name: 'lodash',
    package: 'lodash',
    module: `import _ from 'lodash';
const label = _.template('<%= name %>: <%= sum %>');
export const step = (own, n, rate) => {
  const next = _.set(_.cloneDeep(own), ['bins', 'bin' + (n % 4)], n * rate);
  return [next, label({ name: _.startCase('sumOfBins'), sum: _.sum(_.sortBy(_.values(next.bins))) })];
};`,
    program: `import _ from 'lodash';
console.log(_.kebabCase('Web Server'));`,
    isShared: true,
  },
  {
    name: 'immer',
    package: 'immer',
    module: `import { produce } from 'immer';
export const step = (own, n, rate) => {
  const next = produce(own, (draft) => {
    draft.lines ??= [];
    draft.lines.push({ count: n * rate });
    draft.lines[0].count++;
    if (draft.lines.length > 3) draft.lines.shift();
  });
  return [next, JSON.stringify(next)];
};`,
    program: `import { produce } from 'immer';
console.log(produce({ port: 0 }, (draft) => void (draft.port = 8080)).port);`,
    isShared: false,
  },
  {
    name: 'decimal',
    package: 'decimal.js',
    module: `import Decimal from 'decimal.js';
Decimal.set({ precision: 12, rounding: Decimal.ROUND_HALF_EVEN });
export const step = (own, n, rate) => {
  const sum = new Decimal(own.sum ?? 0).plus(new Decimal(n).times(rate).div(7)).toString();
  return [{ sum }, sum];
};`,
    program: `import Decimal from 'decimal.js';
console.log(new Decimal(1).div(3).toString());`,
    isShared: false,
  },
  {
    name: 'dotenv',
    package: 'dotenv',
    module: `import dotenv from 'dotenv';
dotenv.config({ quiet: true });
const tax = Number(process.env.SHOP_TAX);
export const step = (own, n) => [{ sum: (own.sum ?? 0) + n * tax }, n * tax + ' ' + process.env.SHOP_CURRENCY];`,
    files: (rate) => ({ '.env': `SHOP_TAX=${7 * rate}\nSHOP_CURRENCY=${rate % 2 === 0 ? 'EUR' : 'CHF'}\n` }),
    program: `import dotenv from 'dotenv';
dotenv.config({ quiet: true });`,
    isShared: true,
  },
  {
    name: 'pino',
    package: 'pino',
    module: `import pino from 'pino';
const log = pino({ name: 'shop', redact: ['card'] }).child({ part: 'orders' });
export const step = (own, n, rate) => {
  log.info({ n, card: '4111' }, 'booked');
  return [{ last: n * rate }, log.level + ' ' + n * rate];
};`,
    program: `import pino from 'pino';
pino({ name: 'web' }).info('listening');`,
    isShared: true,
  },
  {
    name: 'sodium',
    package: 'sodium-native',
    module: `import sodium from 'sodium-native';
export const step = (own, n, rate) => {
  const hash = Buffer.alloc(sodium.crypto_generichash_BYTES);
  sodium.crypto_generichash(hash, Buffer.from(own.hash + ' ' + n * rate));
  return [{ hash: hash.toString('hex') }, hash.toString('hex')];
};`,
    program: `import sodium from 'sodium-native';
console.log(sodium.crypto_generichash_BYTES);`,
    isShared: true,
    isAddon: true,
  },
  {
    name: 'tsx',
    package: 'tsx',
    module: `import { third } from '@/money';
export const step = (own: { sum?: number }, n: number, rate: number) =>
  [{ sum: (own.sum ?? 0) + third(n * rate) }, String(third(n * rate))] as const;`,
    files: () => ({
      'tsconfig.json': '{ "compilerOptions": { "paths": { "@/*": ["./src/*"] } } }',
      'src/money.ts': 'export const third = (cents: number): number => Math.round(cents / 3);',
    }),
    program: `import { third } from '@/money';
console.log(third(100));`,
    isShared: false,
    loader: 'tsx',
  },
];

/** The libraries that one service can use together, in a build that a node can store and that plain Node loads. */
export const recordable: readonly Library[] = libraries.filter(({ isAddon, loader }) => !isAddon && !loader);
