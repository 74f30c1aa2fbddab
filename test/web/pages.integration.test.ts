/** The web pages in Chromium. The cases share one browser, and none may log an error or contact another host. */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect } from 'vitest';
import { Bench } from '../cli/command-line.js';
import { chromiumPath, Pages } from './browser.js';
import { callCases } from './call-cases.js';
import { dashboardCases } from './dashboard-cases.js';
import { feedCases } from './feed-cases.js';
import { monitorCases } from './monitor-cases.js';
import { navigationCases } from './navigation-cases.js';
import { outageCases } from './outage-cases.js';
import { specCases } from './spec-cases.js';
import { stallCases } from './stall-cases.js';
import { systemCases } from './system-cases.js';
import { valueCases } from './value-cases.js';
import { verdictCases } from './verdict-cases.js';
import { viewerCases } from './viewer-cases.js';

describe.skipIf(chromiumPath === undefined)('in a browser (needs chromium on PATH)', () => {
  const fixture = {} as { bench: Bench; pages: Pages };
  beforeAll(async () => {
    fixture.pages = await Pages.launch();
  });
  beforeEach(() => {
    fixture.bench = new Bench();
  });
  afterEach(async () => {
    const problems = await fixture.pages.closePages();
    await fixture.bench.clean();
    expect(problems).toEqual([]);
  });
  afterAll(() => fixture.pages?.close());

  describe('the viewer', () => viewerCases(fixture));
  describe('the values in the viewer', () => valueCases(fixture));
  describe('for a stall, the viewer', () => stallCases(fixture));
  describe("for a monitor's refusal, the viewer", () => monitorCases(fixture));
  describe('for a model checker, the viewer', () => specCases(fixture));
  describe('moving through a trace', () => navigationCases(fixture));
  describe('for every system, the viewer', () => systemCases(fixture));
  describe('the form of ironkeel dev', () => callCases(fixture));
  describe('the dashboard', () => dashboardCases(fixture));
  describe("the dashboard's verdict", () => verdictCases(fixture));
  describe("the dashboard's page", () => feedCases(fixture));
  describe('in an outage, the dashboard', () => outageCases(fixture));
});
