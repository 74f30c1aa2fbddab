/** The key-value application against its model, and the stores' workloads against their schemas. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { arbitraryOf } from '../../src/checks/simulator/arbitrary.js';
import type { Schema } from '../../src/network/codec/schema.js';
import { Random } from '../../src/platform/random.js';
import { anyOperation } from '../../src/replication/checks/simulation/draw.js';
import { KvModelCheck } from '../../src/replication/checks/simulation/kv-model.js';
import { type KvState, kv, kvOperation, operationCodec } from '../../src/replication/shared/applications/kv.js';
import { commandsOn, withAnyCommand } from '../../systems/ironkv/checks/simulation/draw.js';
import { commandSchema } from '../../systems/ironkv/shared/commands.js';
import { defaultParameters } from '../../systems/ironkv/shared/configuration.js';
import { sized } from '../campaign-size.js';

const violationOf = (apply: typeof kv.apply): ReturnType<KvModelCheck['judge']> => {
  const [random, model] = [new Random(1), new KvModelCheck()];
  let before: KvState = kv.initial;
  for (let i = 0, timeMs = 0; i < sized(3000, 200_000) && !model.judge(); i++, timeMs += random.pick([0, 0, 1, 49])) {
    if (i % 100 === 99) before = kv.quota.set(kv.upgraded(before, i < 1000 ? 5 : 6), random.pick([520, 780, 1e6]));
    const operation = operationCodec.encode(random.chance(0.02) ? { tag: 'clear' } : anyOperation(random));
    const { state: after, reply } = apply(before, operation, timeMs);
    model.observe({ before, after, operations: [operation], replies: [reply], timeMs });
    before = after;
  }
  return model.judge();
};

test('the application agrees with its model', () => {
  expect(violationOf(kv.apply)).toBeUndefined();
});

test('the model notices a clock that is one millisecond ahead', () => {
  const violation = violationOf((state, operation, timeMs = 0) => kv.apply(state, operation, timeMs + 1));
  expect(violation?.rule).toContain('a step leaves');
});

/** Each command with each value of its options, and with each nullable field both set and null. */
const shapesOf = (commands: readonly { readonly tag: string }[]): Set<string> =>
  new Set(
    commands.flatMap((command) =>
      Object.entries(command).map(
        ([name, value]) => `${command.tag} ${name} ${/string|boolean/.test(typeof value) ? value : value === null}`,
      ),
    ),
  );

const neverDrawn = async <C extends { readonly tag: string }>(schema: Schema<C>, draw: (random: Random) => C) => {
  const random = new Random(1);
  const drawn = shapesOf(Array.from({ length: 2000 }, () => draw(random)));
  const possible = shapesOf(await fc.sample(arbitraryOf(schema), { numRuns: 500, seed: 1 }));
  return [...new Set([...possible].filter((shape) => !drawn.has(shape)).map((shape) => shape.split(' ')[0]))].sort();
};

test('clients draw every command and option of the schemas, apart from those that need a later protocol version', async () => {
  const ofIronKv = withAnyCommand(commandsOn(['k'], { ...defaultParameters, valueBytesMax: 32 }), ['k']);
  expect(await neverDrawn(kvOperation, anyOperation)).toEqual(['clear']);
  expect(await neverDrawn(commandSchema, ofIronKv)).toEqual(['readAll', 'togetherCounted', 'togetherIf', 'version']);
});
