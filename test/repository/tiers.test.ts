/** A test file's name says which resources it may use. */
import { execFile, spawnSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { readdirSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { describe, expect, it } from 'vitest';
import { machineCalls } from '../../src/network/direct/system-calls.js';

describe('a unit or system test', () => {
  it.each([
    ['bind a UDP socket', () => createSocket('udp4').bind(0, '127.0.0.1')],
    ['listen on a TCP port', () => createServer().listen(0, '127.0.0.1')],
    ['connect to a TCP port', () => connect(0, '127.0.0.1')],
    ['start a process', () => execFile(process.execPath, ['--version'])],
    ['wait for a process', () => spawnSync(process.execPath, ['--version'])],
  ])('cannot %s', (_, act) => {
    expect(act).toThrow('Name its file *.integration.test.ts');
  });

  it('cannot open a direct socket', () => {
    expect(machineCalls()).toBeUndefined();
  });
});

it('no test file has an unknown tier in its name, which would make it a unit test', () => {
  const names = readdirSync(new URL('..', import.meta.url), { recursive: true, encoding: 'utf8' });
  const withTier = names.filter((name) => /\.[\w-]+\.test\.ts$/.test(name));
  expect(withTier).not.toEqual([]);
  expect(
    withTier.filter((name) => !/\.(source|smoke|system|integration|package|campaign)\.test\.ts$/.test(name)),
  ).toEqual([]);
});
