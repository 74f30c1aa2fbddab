/** A counterexample of every registered system, in the browser. */
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import { counterexamplesOf, type ShownExecution } from '../../src/checks/counterexamples/counterexamples.js';
import { htmlOf } from '../../src/checks/counterexamples/export/html.js';
import { systemNamed, systemNames } from '../../src/cluster/registry/systems.js';
import type { TypedSystem } from '../../src/define/define-system.js';
import type { ActionTypes } from '../../src/refinement/definition.js';
import type { SystemTypes } from '../../src/refinement/system-types.js';
import { E } from '../../src/spec/prelude.js';
import { isCampaign, sized } from '../campaign-size.js';
import { axeViolations, screenshot } from './browser.js';
import { traceIn } from './page-data.js';
import type { Fixture } from './viewer-cases.js';

const right = <A>(result: E.Either<string, A>): A => {
  if (E.isLeft(result)) throw new Error(result.left);
  return result.right;
};

/** The system with a bug that fits any host: in its eighth step, it records an action that does not exist. */
const counterexampleOf = async (name: string): Promise<ShownExecution> => {
  const system = (await systemNamed(name)) as TypedSystem<ActionTypes & SystemTypes>;
  const { definition, plain = system.parts.plain, ...simulated } = await system.simulated();
  const createHost: typeof definition.createHost = (...args) => {
    const host = definition.createHost(...args);
    const next = host.next.bind(host);
    let steps = 0;
    host.next = (io) => {
      next(io);
      if (++steps === 8) io.record({ action: 'no such action' });
    };
    return host;
  };
  const of = counterexamplesOf({ ...simulated, definition: { ...definition, createHost } }, plain);
  const made = await of.make({ seed: 1, steps: 300, faults: [] }, { plant: undefined, shrink: undefined });
  return right(await of.show(right(made).counterexample));
};

export const systemCases = (fixture: Fixture): void => {
  const names = sized(['lock'], systemNames());
  it.each(names)('opens a counterexample of %s at its failing step', async (name) => {
    const facts = { source: `${name}.json`, plant: undefined, seed: 1, traceHash: '0' };
    const html = htmlOf(await counterexampleOf(name), facts);
    // The judge accepted the earlier steps, so the viewer must find host and protocol equal there.
    const accepted = traceIn(html).details.slice(0, -1);
    const rows = accepted.flatMap(({ states }) => states.flatMap((pane) => pane.rows));
    expect(rows.filter(({ differs }) => differs)).toEqual([]);
    expect(rows.some(({ change }) => change !== 'same')).toBe(true);

    const page = await fixture.pages.open(pathToFileURL(fixture.bench.file('page.html', html)).href);
    await page.getByText('The runtime check refused this step').waitFor();
    expect(await page.locator('main').innerText()).toMatch(/WITNESS_MISSING[\s\S]*HOST[\s\S]*PROTOCOL[\s\S]*SPEC/);
    await screenshot(page, `system-${name}`, ['light', 1440, 900]);
    if (isCampaign) expect(await axeViolations(page)).toEqual([]);
  });
};
