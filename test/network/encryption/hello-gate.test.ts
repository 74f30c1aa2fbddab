/** Who gets a handshake, and who a short answer, while others ask all the time. */
import { expect, test } from 'vitest';
import { HelloGate } from '../../../src/network/encryption/hello-gate.js';
import { Marks } from '../../../src/network/encryption/marks.js';
import { endPoint } from '../../../src/spec/endpoint.js';

const [loud, newcomer] = [endPoint('10.0.0.9:9'), endPoint('10.0.0.1:1')] as const;
const noCookie = Buffer.alloc(16);

/** A gate after two seconds in which one sender asked for all there is, and the handshakes which that cost. */
const flooded = () => {
  const random = (bytes: number) => Buffer.alloc(bytes, 7);
  const gate = new HelloGate(random, new Marks(random), 0);
  let taken = 0;
  for (let nowMs = 0; nowMs < 1_999; nowMs += 0.125) {
    gate.maySayLost(loud, nowMs);
    if (gate.judge(loud, noCookie, false, nowMs) === 'take') taken++;
  }
  return { gate, taken, nowMs: 1_999 };
};

test('a flood gets handshakes only at its start, and they need no cookie once it ends', () => {
  const { gate, taken, nowMs } = flooded();
  expect(taken).toBe(16);
  expect(gate.judge(newcomer, noCookie, false, nowMs + 1_000)).toBe('take');
});

test('a single hello is answered during a flood, and is accepted only with its own cookie', () => {
  const { gate, nowMs } = flooded();
  expect(gate.maySayLost(newcomer, nowMs)).toBe(true);
  expect(gate.judge(newcomer, noCookie, false, nowMs)).toBe('askForCookie');
  expect(gate.judge(newcomer, gate.cookieFor(loud), false, nowMs)).toBe('drop');
  expect(gate.judge(newcomer, gate.cookieFor(newcomer), false, nowMs)).toBe('take');
});

test('a member gets its cookie even if others spoof its address', () => {
  const { gate, nowMs } = flooded();
  for (let i = 0; i < 500; i++) expect(gate.judge(newcomer, noCookie, true, nowMs)).toBe('askForCookie');
});

test('short replies are rate-limited, however many endpoints ask', () => {
  const { gate, nowMs } = flooded();
  const sources = Array.from({ length: 2_000 }, (_, i) => endPoint(`10.0.1.1:${1 + i}`));
  expect(sources.filter((source) => gate.maySayLost(source, nowMs))).toHaveLength(511);
  expect(sources.filter((source) => gate.judge(source, noCookie, false, nowMs) !== 'drop')).toHaveLength(511);
});
