/** Projects from each template of `ironkeel new`. Each is in a directory with the name of its template. */
import { readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { freePorts, releasePorts } from '../../src/tools/processes/free-ports.js';
import type { Outside } from './outside.js';

/** What `client.js` prints on a new cluster. */
const answers = {
  layers: '1\n',
  handlers: 'hello\n',
  replicated: '10\n',
  pluscal: '1\n',
  monitored: "{ guest: 'first', seat: 12 }\n",
};

export type Template = keyof typeof answers;

export const otherTemplates = ['handlers', 'replicated', 'pluscal', 'monitored'] as const;

export const dependenciesOf = ({ folder }: Outside, project: string): Readonly<Record<string, string>> => {
  const { dependencies, devDependencies } = JSON.parse(readFileSync(join(folder, project, 'package.json'), 'utf8'));
  return { ...dependencies, ...devDependencies };
};

export const expectSuccess = async (outside: Outside, line: string, folder?: string): Promise<void> => {
  const { code, said } = await outside.run(line, folder);
  expect(code, `${line}\n${said}`).toBe(0);
};

/** Creates a project with the Ironkeel of `installed`. Both share their packages, which lack a bundler and a solver. */
export const createBeside = async (outside: Outside, installed: string, template: Template): Promise<void> => {
  await expectSuccess(outside, `${installed}/node_modules/.bin/ironkeel new ${template} --template ${template}`);
  expect({ ...dependenciesOf(outside, template), rolldown: undefined, 'z3-solver': undefined }).toEqual(
    dependenciesOf(outside, installed),
  );
  symlinkSync(join(outside.folder, installed, 'node_modules'), join(outside.folder, template, 'node_modules'));
};

export const expectAnswers = async (outside: Outside, template: Template): Promise<void> => {
  const ports = await freePorts(3);
  outside.usePorts(join(outside.folder, template, 'cluster.yaml'), ports);
  const [called] = await outside.follow(['npm run dev', 'node client.js'], template).finally(() => releasePorts(ports));
  expect(called).toEqual({ code: 0, said: answers[template] });
};
