/** Releases of a service with several files and two dependencies, and a model of what each one replies. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { build } from 'rolldown';

export interface Release {
  /** In the service's own code, in its ES dependency, and in a JSON file of its CommonJS dependency. */
  readonly fee: number;
  readonly rate: number;
  readonly bonus: number;
  /** Whether `book` has stopped throwing for multiples of 7. */
  readonly isFixed: boolean;
  readonly hasRefund: boolean;
  readonly versions: '1' | '1 and 2' | '2';
  readonly isMinified: boolean;
}

export const firstRelease: Release = {
  fee: 1,
  rate: 2,
  bonus: 3,
  isFixed: false,
  hasRefund: false,
  versions: '1',
  isMinified: false,
};

/** What a request adds to the total; `undefined` if it fails. */
export const effectOf = (release: Release, tag: string, amount: number): number | undefined => {
  if (tag === 'refund') return release.hasRefund ? -amount : undefined;
  return amount % 7 === 0 && !release.isFixed ? undefined : amount * release.rate + release.bonus - release.fee;
};

/** Version 2 swaps the arguments, so that a call in the wrong version's form would show. */
const declarations = {
  '1': 'export default v1();',
  '1 and 2': 'export default v2({ upgrade: { from: v1(), migrate: (s) => ({ ...s, isNew: true }) } });',
  '2': 'export default v2({ version: 2 });',
};

const filesOf = ({ fee, rate, bonus, isFixed, hasRefund, versions }: Release): Readonly<Record<string, string>> => ({
  'node_modules/rates/package.json': '{"type":"module","exports":"./index.js"}',
  'node_modules/rates/index.js': `export const rate = await Promise.resolve(${rate});`,
  'node_modules/bonus/package.json': '{}',
  'node_modules/bonus/index.js': "exports.bonus = function () { return require('./table.json').bonus; };",
  'node_modules/bonus/table.json': JSON.stringify({ bonus }),
  'fees.json': JSON.stringify({ fee }),
  'rules.ts': `import { rate } from 'rates'; import { bonus } from 'bonus'; import fees from './fees.json' with { type: 'json' };
export const price = (amount: number): number => {
  const parts = amount % 7 === 0 && ${!isFixed} ? undefined : [amount * rate];
  return [...parts][0] + bonus() - fees.fee;
};`,
  'ledger.ts': `import { S, service } from 'ironkeel'; import { price } from './rules.js';
const returns = S.struct({ count: S.nat, total: S.float });
const add = (s, n) => { const sums = { count: s.count + 1, total: s.total + n }; return [{ ...s, ...sums }, sums]; };
const requests = (args) => ({
  book: { args, returns, apply: (s, { amount }) => add(s, price(amount)) },
  count: { returns: S.nat, read: (s) => s.count },
  ${hasRefund ? 'refund: { args, returns, apply: (s, { amount }) => add(s, -amount) },' : ''}
});
const init = { count: 0, total: 0 };
const v1 = () => service({ name: 'ledger', init, requests: requests({ amount: S.nat, till: S.nat }) });
const v2 = (more) => service({ name: 'ledger', init: { ...init, isNew: true }, requests: requests({ till: S.nat, amount: S.nat }), ...more });
${declarations[versions]}`,
});

/** Writes a release into `directory`, and returns the path of its module. */
export const writeRelease = async (directory: string, release: Release): Promise<string> => {
  for (const [name, text] of Object.entries(filesOf(release))) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  const [input, file] = [join(directory, 'ledger.ts'), join(directory, 'ledger.min.mjs')];
  if (!release.isMinified) return input;
  await build({ input, platform: 'node', external: 'ironkeel', output: { file, minify: true } });
  return file;
};

/** A call, with the range of deployments that may have been active during it. */
export interface Call {
  readonly tag: string;
  readonly amount: number;
  readonly earliest: number;
  readonly latest: number;
  readonly reply: { readonly count: number; readonly total: number } | undefined;
}

/** The first call that does not fit one pass through `releases`, with no write lost or repeated. */
export const misfit = (releases: readonly Release[], calls: readonly Call[]): Call | undefined => {
  const explaining = ({ tag, amount, earliest, latest }: Call, from: number, effect: number | undefined): number =>
    releases.findIndex(
      (one, i) => i >= Math.max(from, earliest) && i <= latest && effectOf(one, tag, amount) === effect,
    );
  const writes = calls.filter(({ reply }) => reply).sort((a, b) => a.reply.count - b.reply.count);
  let active = 0;
  for (const [i, call] of writes.entries()) {
    active = explaining(call, active, call.reply.total - (writes[i - 1]?.reply.total ?? 0));
    if (active < 0 || call.reply.count !== i + 1) return call;
  }
  return calls.find((call) => call.reply === undefined && explaining(call, 0, undefined) < 0);
};
