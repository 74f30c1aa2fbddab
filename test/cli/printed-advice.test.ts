/** What commands tell a user to do next, or to expect. */
import { Command } from 'commander';
import { describe, expect, it } from 'vitest';
import { checkCommand } from '../../src/cli/commands/check/command.js';
import { newDeployment } from '../../src/cli/commands/config/deployment.js';
import { firstSteps } from '../../src/cli/commands/config/next-steps.js';
import { registerResolve } from '../../src/cli/commands/resolve.js';
import { withConfirmResults } from '../../src/replication/refinement/results.js';
import { effectsVersion } from '../../src/replication/shared/requests.js';

describe('the first steps of config new', () => {
  const copies = (host: string, ...modules: string[]): readonly string[] => {
    const deployment = newDeployment('machines', 'shop', [], '');
    const lines = firstSteps(
      { deployment, nodes: [{ id: 'a', address: `${host}:7001` }], gateway: undefined },
      modules,
    );
    return lines.filter((line) => /scp|module/.test(line)).map((line) => line.trim());
  };
  const imports = 'If your module imports other files or libraries, copy those too.';

  it('copy the module to the path that the configuration names', () => {
    expect(copies('db1', './my shop.mjs#api')).toEqual(["scp -p cluster.yaml 'my shop.mjs' a.key db1:", imports]);
    expect(copies('db1', './dist/service.mjs')).toEqual([
      'scp -p cluster.yaml a.key db1:',
      'ssh db1 mkdir -p dist && scp -p dist/service.mjs db1:dist/',
      imports,
    ]);
  });

  it.each(['../service.mjs', '/opt/service.mjs'])('name the place of %s, which is outside the directory', (module) => {
    expect(copies('db1', module)).toEqual(['scp -p cluster.yaml a.key db1:', expect.stringContaining(module), imports]);
  });

  it('mention no module if there is none, or no other machine', () => {
    expect([copies('db1'), copies('127.0.0.1', './service.mjs')]).toEqual([['scp -p cluster.yaml a.key db1:'], []]);
  });
});

it('the command that repeats a check can be pasted into a shell', () => {
  expect(checkCommand('./my shop.ts')).toBe("ironkeel check './my shop.ts'");
  expect(checkCommand('raft', './shop.ts')).toBe('ironkeel check raft --application ./shop.ts');
});

it('the help of resolve and of confirmResults names the version from which an engine needs neither', () => {
  const program = new Command();
  registerResolve(program);
  for (const help of [program.commands[0].description(), JSON.stringify(withConfirmResults({}))])
    expect(help).toContain(`before its switch to protocol version ${effectsVersion}`);
});
