/** `compile --monitor --unchanged` writes each action's UNCHANGED list, and changes nothing else. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { writeUnchanged } from '../../../src/tla/monitor/unchanged.js';
import { directoryWith, moduleText } from '../specs.js';

/** In a text, `{{old|new}}` marks what is to be replaced. */
const module = String.raw`EXTENDS Naturals
CONSTANT Nodes
VARIABLES wire, own, seen
Channels == <<wire>>
Locals == <<own, seen>>
Init == wire = {} /\ own = [n \in Nodes |-> 0] /\ seen = [n \in Nodes |-> {}]
Set(v, n, e) == v' = [v EXCEPT ![n] = e]
Say(n, m) == /\ wire' = wire \cup {m}
             /\ (m > own[n]) \* A comment.{{|
             /\ UNCHANGED <<own, seen>>}}
Repeat(n, m) == wire' = wire \cup {m} /\ UNCHANGED Locals
Hear(n, m) == Set(seen, n, {m}) /\ (m > 0){{| /\ UNCHANGED <<wire, own>>}} \* Another.
Tick(n) == Set(own, n, 1) /\ {{UNCHANGED <<own, seen>>|UNCHANGED <<wire, seen>>}} /\ own[n] = 0
Reset(n) == LET zero == 0 IN
  /\ Set(own, n, zero)
  /\ Set(seen, n, {}){{|
  /\ UNCHANGED wire}}
Next == \E n \in Nodes : \/ \E m \in Nat : Say(n, m) \/ Repeat(n, m)
                         \/ \E m \in wire : Hear(n, m)
                         \/ Tick(n) \/ Reset(n)
Spec == Init /\ [][Next]_<<wire, own, seen>>`;

const version = (part: '$1' | '$2'): string => moduleText('M', module.replace(/\{\{(.*?)\|(.*?)\}\}/gs, part));

it.each(['\n', '\r\n'])('missing and outdated lists are written, in a file whose lines end with %j', (ending) => {
  const path = join(directoryWith({ 'M.tla': version('$1').replaceAll('\n', ending) }), 'M.tla');
  expect(writeUnchanged(path, [])).toEqual(['Say', 'Hear', 'Tick', 'Reset']);
  expect(readFileSync(path, 'utf8')).toBe(version('$2').replaceAll('\n', ending));
  expect(writeUnchanged(path, [])).toEqual([]);
});

it('a module that would not compile stays as it is', () => {
  const text = version('$1').replace('own[n] = 0', 'wire = {}');
  const path = join(directoryWith({ 'M.tla': text }), 'M.tla');
  expect(() => writeUnchanged(path, [])).toThrow('locality rule 2');
  expect(readFileSync(path, 'utf8')).toBe(text);
});
