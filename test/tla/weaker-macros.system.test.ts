/** The model checker can replace a mapping macro by the weaker one that a resource offers. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { checkSpec } from '../../src/tla/model/check.js';
import type { WeakerMacro } from '../../src/tla/pluscal/program/weaken.js';
import { directoryWith, moduleText } from './specs.js';

/** Process 1 sends 1 and 2 to process 3, and then lets process 2 send 3. The reader records what it sees. */
const relay = String.raw`EXTENDS Naturals, Sequences
(* --mpcal M {
  mapping macro Fifo {
    read  { await $variable # <<>>; with (m = Head($variable)) { $variable := Tail($variable); yield m } }
    write { yield Append($variable, $value) }
  }
  mapping macro Length { read { if ($variable = <<>>) { yield 0 } else { yield Len($variable) } } write { skip } }
  mapping macro Least { read { yield CHOOSE x \in $variable : \A y \in $variable : x <= y } write { skip } }
  procedure Send(ref link[_], to, message) { put: link[to] := message; return }
  archetype First(ref net[_]) { a: call Send(ref net[_], 3, 1); b: net[3] := 2; net[2] := 0 }
  archetype Second(ref net[_], ref size[_], ref failed[_], ref leader) variables count = 2, suspects = FALSE, led = 1; {
    c: await net[self] = 0; count := size[3]; suspects := failed[1]; led := leader; net[3] := 3
  }
  archetype Reader(ref net[_]) variables seen = <<>>; { d: while (Len(seen) < 3) { seen := Append(seen, net[self]) } }
  variables network = [id \in 1..3 |-> <<>>], down = [id \in 1..3 |-> FALSE], alive = 1..2;
  fair process (A = 1) == instance First(ref network[_]) mapping @1[_] via Fifo;
  fair process (B = 2) == instance Second(ref network[_], ref network[_], ref down[_], ref alive)
    mapping @1[_] via Fifo mapping @2[_] via Length mapping @4 via Least;
  fair process (C = 3) == instance Reader(ref network[_]) mapping @1[_] via Fifo;
} *)
GlobalOrder == \A i \in DOMAIN seen : seen[i] = i
SenderOrder == \A i, j \in DOMAIN seen : seen[i] = 1 /\ seen[j] = 2 => i < j
Exact == count + Len(seen) >= 2
Accurate == ~suspects
Stable == led = 1
AllArrive == <>(Len(seen) = 3)`;

type Change = readonly [instance: string, parameter: string, macro: WeakerMacro];

const violated = async (changes: readonly Change[], module = 'M'): Promise<string[]> => {
  const path = join(directoryWith({ 'M.tla': moduleText('M', relay) }), 'M.tla');
  const parameters = changes.map(([instance, parameter, macro]) => ({ instance, parameter, macro }));
  const { found } = await checkSpec(path, {
    configText:
      'SPECIFICATION Spec INVARIANTS GlobalOrder SenderOrder Exact Accurate Stable PROPERTY AllArrive CHECK_DEADLOCK FALSE',
    weakenings: { module, parameters, inFlightMax: 2 },
    all: true,
  });
  return found.map(({ rule }) => rule).sort();
};

const links = (delivery: 'fifo' | 'unordered' | 'lossy'): Change[] =>
  ['A', 'B', 'C'].map((instance) => [instance, 'net', { kind: 'links', delivery }]);

describe('weaker mapping macros', () => {
  it.each<[string, readonly Change[], string[]]>([
    ['the macros as they are written keep every property', [], []],
    [
      'FIFO links keep only the order of each sender, and hide messages in flight',
      links('fifo'),
      ['Exact', 'GlobalOrder'],
    ],
    ['unordered links keep no order', links('unordered'), ['Exact', 'GlobalOrder', 'SenderOrder']],
    ['lossy links may never deliver a message', links('lossy'), ['AllArrive', 'Exact', 'GlobalOrder', 'SenderOrder']],
    ['a lagging length may be too small', [['B', 'size', { kind: 'lagging' }]], ['Exact']],
    ['a detector may suspect anyone', [['B', 'failed', { kind: 'arbitrary', among: 'BOOLEAN' }]], ['Accurate']],
    ['an oracle may name any candidate', [['B', 'leader', { kind: 'arbitrary', among: undefined }]], ['Stable']],
  ])('%s', async (_, changes, properties) => {
    expect(await violated(changes)).toEqual(properties);
  });

  it('refuses changes that were meant for another spec', async () => {
    await expect(violated([['B', 'gone', { kind: 'lagging' }]])).rejects.toThrow('B has the parameter gone');
    await expect(violated([], 'Other')).rejects.toThrow('the module Other, which this spec does not use');
  });
});
