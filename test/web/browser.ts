/** Chromium for the tests of the web pages, and the checks that every page must pass. */
import { existsSync, mkdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { expect } from 'vitest';
import { sized } from '../campaign-size.js';
import type { Running } from '../cli/command-line.js';

/** The browser on PATH. Without it, the tests that need it are skipped. */
export const chromiumPath: string | undefined = (process.env.PATH ?? '')
  .split(delimiter)
  .flatMap((directory) => ['chromium', 'chromium-browser'].map((name) => join(directory, name)))
  .find((path) => existsSync(path));

/** It only ends a test that hangs. */
const timeoutMs = 120_000;

/** Options for `expect.poll`. */
export const patiently = { timeout: timeoutMs, interval: 200 };

const flags = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

type Look = readonly [scheme: 'light' | 'dark', width: number, height: number];

const looks: readonly Look[] = [
  ['dark', 360, 740],
  ...sized<readonly Look[]>(
    [],
    [
      ['light', 360, 740],
      ['dark', 1920, 1080],
    ],
  ),
  ['light', 1920, 1080],
];

/** The address that a command prints. */
export const addressOf = async (command: Running): Promise<string> => {
  await command.printed('http://');
  await expect.poll(() => command.stdout, patiently).toMatch(/http:\/\/\S+\n/);
  return /http:\/\/\S+/.exec(command.stdout)?.[0] as string;
};

/** One browser, which records every console error and every request to another host. */
export class Pages {
  readonly #browser: Browser;
  readonly #context: BrowserContext;
  readonly #origins = new Set<string>();
  #problems: string[] = [];

  private constructor(browser: Browser, context: BrowserContext) {
    this.#browser = browser;
    this.#context = context;
    context.setDefaultTimeout(timeoutMs);
    context.on('weberror', (error) => this.#problems.push(String(error.error())));
    context.on('console', (message) => message.type() === 'error' && this.#problems.push(message.text()));
    context.on('dialog', (dialog) => {
      this.#problems.push(`a dialog: ${dialog.message()}`);
      void dialog.dismiss();
    });
    context.on('request', (request) => {
      if (!this.#origins.has(new URL(request.url()).origin)) this.#problems.push(`a request to ${request.url()}`);
    });
  }

  static async launch(): Promise<Pages> {
    const { chromium } = await import('playwright-core');
    const browser = await chromium.launch({
      executablePath: chromiumPath as string,
      args: flags,
      // Chromium does not start as root with its sandbox.
      chromiumSandbox: process.getuid?.() !== 0,
      timeout: timeoutMs,
    });
    return new Pages(browser, await browser.newContext({ viewport: { width: 1920, height: 1080 } }));
  }

  async open(url: string): Promise<Page> {
    this.#origins.add(new URL(url).origin);
    const page = await this.#context.newPage();
    await page.goto(url);
    await page.locator('main').waitFor();
    return page;
  }

  /** Returns the problems so far, and forgets them. */
  takeProblems(): readonly string[] {
    const problems = this.#problems;
    this.#problems = [];
    return problems;
  }

  /** Closes all pages, and returns their problems. */
  async closePages(): Promise<readonly string[]> {
    await Promise.all(this.#context.pages().map((page) => page.close()));
    this.#origins.clear();
    return this.takeProblems();
  }

  close(): Promise<void> {
    return this.#browser.close();
  }
}

const show = async (page: Page, [colorScheme, width, height]: Look): Promise<void> => {
  await page.emulateMedia({ colorScheme });
  await page.setViewportSize({ width, height });
  // The page learns of its new size in the next frame, and draws in the one after.
  await page.evaluate('new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)))');
};

/** Saves a screenshot if IRONKEEL_SCREENSHOTS names a directory. */
export const screenshot = async (page: Page, name: string, look: Look): Promise<void> => {
  const directory = process.env.IRONKEEL_SCREENSHOTS;
  if (directory === undefined) return;
  mkdirSync(directory, { recursive: true });
  await show(page, look);
  await page.screenshot({ path: join(directory, `${name}.png`), fullPage: look[1] < 1000, caret: 'initial' });
};

/** The violations that axe-core finds, each with the first element that shows it. */
export const axeViolations = async (page: Page): Promise<readonly string[]> => {
  const { AxeBuilder } = await import('@axe-core/playwright');
  const { violations } = await new AxeBuilder({ page })
    .setLegacyMode()
    .options({ resultTypes: ['violations'] })
    .analyze();
  return violations.map(({ id, nodes }) => `${id}: ${nodes[0]?.html} ${nodes[0]?.failureSummary}`);
};

/** Narrow and wide, light and dark: the page has no axe-core violation, and does not scroll sideways. */
export const expectUsable = async (page: Page, name: string): Promise<void> => {
  for (const look of looks) {
    await show(page, look);
    await screenshot(page, `${name}-${look[0]}-${look[1]}`, look);
    expect.soft(await page.evaluate('document.documentElement.scrollWidth'), name).toBeLessThanOrEqual(look[1]);
    expect.soft(await axeViolations(page), `${name} ${look}`).toEqual([]);
  }
};
