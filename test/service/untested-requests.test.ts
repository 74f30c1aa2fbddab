/** A request that never takes effect is no evidence, whether or not it has examples. */
import { expect, it } from 'vitest';
import { servicePhase, slowServicePhase } from '../../src/cli/commands/check/service-phase.js';
import { S, service } from '../../src/index.js';
import { definitionOf } from '../../src/services/definition.js';
import { assertExercised } from '../../src/services/trial.js';
import { serviceCase } from '../../src/vitest/service-case.js';

const isValid = (id: string): boolean => /^id_\d{12}$/.test(id);
const args = { id: S.text(32) };
const write = { args, apply: (count: number, { id }: { id: string }) => [count + Number(isValid(id)), 'ok'] };
const read = {
  args,
  returns: S.nat,
  read: (count: number, { id }: { id: string }) => (isValid(id) ? count : { error: 'no' }),
};
const of = (requests: object) => service({ name: 'payments', init: 0, requests: requests as never });
const examples = (id: string) => ({ examples: [{ id }] });

it('all requests that need examples are named at once', () => {
  expect(() => assertExercised(definitionOf(of({ capture: write, refund: write, look: read })))).toThrow(
    /"capture" request changed.*"refund" request changed.*refused every generated "look"/s,
  );
});

it('examples without an effect make the result inconclusive, but do not end the check', () => {
  const api = of({ capture: { ...write, ...examples('old') }, look: { ...read, ...examples('old') } });
  const { doubts, endsCheck } = servicePhase(definitionOf(api), 'check', 1, 0);
  expect(doubts).toEqual(
    ['"capture"', '"look"'].map((name) => expect.stringMatching(`${name}.*correct its "examples"`)),
  );
  expect(endsCheck).toBe(false);
  expect(serviceCase(definitionOf(api), 1, 500).run).toThrow(/"capture".*"look"/s);
});

it('examples with an effect pass, and an idle request without arguments is only listed', () => {
  const api = of({
    capture: { ...write, ...examples('id_000000000001') },
    ping: { apply: (count: number) => [count, 'ok'] },
  });
  const { doubts, notCovered } = servicePhase(definitionOf(api), 'check', 1, 0);
  expect(doubts).toEqual([]);
  expect(notCovered).toContain('requests that never took effect: ping');
});

it('an example counts if it takes effect only in a long sequence', () => {
  const late = { ...write, ...examples('a'), apply: (count: number) => [count > 60 ? 0 : count, 'ok'] };
  const api = of({ add: { apply: (count: number) => [count + 1, 'ok'] }, late });
  expect(servicePhase(definitionOf(api), 'check', 1, 0).doubts).toHaveLength(1);
  expect(serviceCase(definitionOf(api), 1, 5000).run).not.toThrow();
});

it('a service that is too slow for its first requests ends the check', () => {
  const api = of({ add: { apply: (count: number) => [count + 1, 'ok'] } });
  let sequences = 0;
  expect(slowServicePhase(definitionOf(api), () => ++sequences > 3)?.doubts?.[0]).toContain('raise --seconds');
  expect(slowServicePhase(definitionOf(api), () => false)).toBeUndefined();
});
