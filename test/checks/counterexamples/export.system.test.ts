/** Exports of counterexamples: other tools' formats as they read them, and a page that hostile values cannot change. */
import { beforeAll, describe, expect, it } from 'vitest';
import type { ShownExecution } from '../../../src/checks/counterexamples/counterexamples.js';
import { htmlOf } from '../../../src/checks/counterexamples/export/html.js';
import { itfOf } from '../../../src/checks/counterexamples/export/itf.js';
import { shivizOf, shivizParser } from '../../../src/checks/counterexamples/export/shiviz.js';
import { spaceTimeOf } from '../../../src/checks/counterexamples/export/space-time.js';
import { simulate } from '../../../src/checks/simulator/simulator.js';
import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';
import { toItf } from '../../../src/refinement/values/index.js';
import { E } from '../../../src/spec/prelude.js';
import { escapeHtml } from '../../../src/web/escape.js';
import { stateRows } from '../../../src/web/trace/state-rows.js';
import { firstSeed, greedyLock, lockCounterexamples, made, run, shrunkFully } from '../../refinement/broken-systems.js';
import { traceIn } from '../../web/page-data.js';

let execution: ShownExecution;
beforeAll(async () => {
  const seed = await firstSeed((options) => simulate(greedyLock, options));
  const { counterexample } = made(await lockCounterexamples.make(run(seed), shrunkFully));
  const shown = await lockCounterexamples.show(counterexample);
  if (E.isLeft(shown)) throw new Error(shown.left);
  execution = shown.right;
});

const facts = { source: 'trace.json', plant: undefined, seed: 1, traceHash: 'f'.repeat(64) };

describe('an ITF export', () => {
  interface Itf {
    readonly vars: readonly string[];
    readonly states: readonly Readonly<Record<string, unknown>>[];
  }
  const parsed = (): Itf => JSON.parse(itfOf(execution, 'trace.json')) as Itf;

  it('has the initial state and one after each step, each with every variable and the action that led to it', () => {
    const { vars, states } = parsed();
    expect(states.length).toBe(execution.steps.length + 1);
    for (const [index, state] of states.entries()) {
      expect(state['#meta']).toEqual({ index });
      expect(Object.keys(state)).toEqual(['#meta', ...vars]);
    }
    expect(states.map((state) => state['mbt::actionTaken'])).toContain('grant');
  });

  it("starts in the lock's initial state, and ends with the violation", () => {
    const { states } = parsed();
    const [first, second] = execution.hosts;
    expect(states[0]?.hosts).toEqual({
      '#map': [
        [first, { role: { tag: 'holding', grantAtMs: { '#bigint': '0' } }, epoch: { '#bigint': '1' } }],
        [second, { role: { tag: 'waiting' }, epoch: { '#bigint': '0' } }],
      ],
    });
    expect(states.at(-1)?.violation).toEqual({
      tag: 'Some',
      value: { code: execution.found?.code, rule: execution.found?.rule, check: 'RC' },
    });
    expect(states.at(-2)?.violation).toEqual({ tag: 'None', value: { '#tup': [] } });
  });

  it("writes every kind of value in ITF's encoding", () => {
    expect(toItf(7)).toEqual({ '#bigint': '7' });
    expect(toItf(2n ** 70n)).toEqual({ '#bigint': '1180591620717411303424' });
    expect(toItf(PersistentMap.of([['k', true]]))).toEqual({ '#map': [['k', true]] });
    expect(toItf([new Uint8Array([1, 255]), null, undefined, 0.5])).toEqual([
      '01ff',
      { tag: 'None', value: { '#tup': [] } },
      { tag: 'None', value: { '#tup': [] } },
      '0.5',
    ]);
    expect(toItf({ '#map': 'x' })).toEqual({ '_#map': 'x' });
  });
});

describe('a ShiViz export', () => {
  const events = () => {
    const [parser, delimiter, ...rest] = shivizOf(execution).trimEnd().split('\n');
    expect([parser, delimiter]).toEqual([shivizParser, '']);
    return [...rest.join('\n').matchAll(new RegExp(shivizParser, 'g'))].map(({ groups = {} }) => ({
      host: groups.host as string,
      clock: JSON.parse(groups.clock as string) as Readonly<Record<string, number>>,
      event: groups.event as string,
    }));
  };

  it('is read whole by its own parser', () => {
    expect(events().length).toBe(spaceTimeOf(execution).events.length);
    expect(events()[0]).toEqual({
      host: execution.hosts[0],
      clock: { [execution.hosts[0] as string]: 1 },
      event: expect.stringContaining('0 ms; grant') as string,
    });
    expect(events().at(-1)?.event).toContain('VIOLATION (host refinement) STATE_MISMATCH');
  });

  it("numbers each host's events from 1 without gaps, and orders a receive after its send", () => {
    const counts = new Map<string, number>();
    const all = events();
    for (const { host, clock } of all) {
      expect(clock[host]).toBe((counts.get(host) ?? 0) + 1);
      counts.set(host, clock[host] as number);
    }
    const { arrows } = spaceTimeOf(execution);
    expect(arrows.length).toBeGreaterThan(0);
    for (const { from, to } of arrows) {
      for (const [host, count] of Object.entries(all[from]?.clock ?? {}))
        expect(all[to]?.clock[host]).toBeGreaterThanOrEqual(count);
    }
  });
});

describe('the page of an execution', () => {
  it('has each host as a lane, each packet as an arrow, and the details of every step', () => {
    const { view, details } = traceIn(htmlOf(execution, facts));
    expect(view.lanes.filter(({ isHost }) => isHost).map(({ name }) => name)).toEqual(execution.hosts);
    const delivered = view.arrows.count.filter((_, i) => view.arrows.to[i] !== -1);
    expect(delivered.reduce((sum, count) => sum + count)).toBe(spaceTimeOf(execution).arrows.length);
    expect(details.length).toBe(execution.steps.length);
    expect(view.failing).toBe(execution.found?.at);
    expect(details.flatMap(({ verdict }, at) => (verdict === undefined ? [] : [at]))).toEqual([view.failing]);
  });

  it('says what does not hold, and marks where host and protocol differ', () => {
    const { view, details } = traceIn(htmlOf(execution, facts));
    expect(view.violation?.rule).toBe("the host's state abstracts to the state that the protocol reaches");
    expect(view.violation?.difference?.host).not.toBe(view.violation?.difference?.protocol);
    const marked = details.map(({ states }) => states.map(({ rows }) => rows.some(({ differs }) => differs)));
    expect(marked).toEqual(details.map((_, at) => [at === view.failing, at === view.failing, false]));
    expect(details[0]?.states.map(({ name }) => name)).toEqual(['Host', 'Protocol', 'Spec']);
    expect(details[0]?.states[0]?.rows).toContainEqual(expect.objectContaining({ change: 'changed' }));
  });

  it('needs nothing from anywhere, and carries the license of its library', () => {
    // XML namespaces look like addresses, but are never loaded.
    const page = htmlOf(execution, facts).replaceAll('http://www.w3.org/', '');
    expect(page).not.toMatch(/https?:|\/\/[a-z]|url\((?!#)|@import|<link|<img|<iframe| src=/);
    expect(page).toContain("default-src 'none'");
    expect(page).not.toMatch(/unsafe-inline|connect-src/);
    expect(page).toMatch(/preact [\d.]+\s+The MIT License/);
  });

  it('shows hostile values, and is not changed by them', () => {
    const hostile = `</script><script>alert(1)</script><img src=x onerror="alert('2')">\u202e\u0000`;
    const found = execution.found;
    if (found === undefined) throw new Error('the counterexample shows nothing');
    const step = execution.steps[0];
    if (step === undefined) throw new Error('the counterexample has no step');
    const page = htmlOf(
      {
        ...execution,
        system: hostile,
        found: {
          ...found,
          rule: hostile,
          evidence: { [hostile]: hostile, component: hostile, host: hostile, protocol: 'x' },
        },
        steps: [{ ...step, before: { [hostile]: hostile }, after: { [hostile]: 1 } }, ...execution.steps.slice(1)],
        decode: () => ({ tag: hostile }),
      },
      { ...facts, source: hostile, plant: hostile },
    );
    // One element holds the data, and one the code.
    expect(page.match(/<\/?script/g)?.length).toBe(4);
    expect(page).not.toContain('<img');
    expect(page).not.toContain('\u202e');
    expect(page).toContain('\\u202e');
    // Everything that was let through is as many tags as without: texts add none.
    expect(page.match(/</g)?.length).toBe(htmlOf(execution, facts).match(/</g)?.length);
    expect(traceIn(page).view.heading.title).toContain('</script><script>alert(1)');
  });

  it('escapes characters that would end an attribute or an element', () => {
    expect(escapeHtml(`<a b="c" d='e'>&`)).toBe('&lt;a b=&quot;c&quot; d=&#39;e&#39;&gt;&amp;');
  });
});

describe('the rows of a state', () => {
  it('show what changed in detail, and what stayed the same in one line', () => {
    const before = {
      kept: { a: 1, b: 2 },
      table: PersistentMap.of([
        ['x', 1],
        ['y', 2],
      ]),
      role: { tag: 'one' },
    };
    const after = {
      ...before,
      table: PersistentMap.of([
        ['y', 3],
        ['z', 4],
      ]),
      role: { tag: 'two' },
    };
    expect(stateRows(before, after)).toEqual([
      { path: 'kept', change: 'same', before: '{a: 1, b: 2}', after: '{a: 1, b: 2}' },
      { path: 'table.x', change: 'removed', before: '1', after: '' },
      { path: 'table.y', change: 'changed', before: '2', after: '3' },
      { path: 'table.z', change: 'added', before: '', after: '4' },
      { path: 'role.tag', change: 'changed', before: '"one"', after: '"two"' },
    ]);
  });
});
