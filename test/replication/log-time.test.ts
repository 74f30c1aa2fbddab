/** A client knows the log's time from what it was told, whatever its own clock reads. */
import { expect, it } from 'vitest';
import { LogTime } from '../../src/replication/client/log-time.js';

it.each([0, 5000, 1_000_000])("is in log time when the client's clock reads %i", (clockMs) => {
  const log = new LogTime();
  log.hear(2500, clockMs);
  expect(log.at(clockMs)).toBe(2500);
  // One millisecond in 1024 is left out.
  expect(log.at(clockMs + 1000)).toBe(3499);
  log.hear(2600, clockMs + 1000);
  expect(log.at(clockMs + 1000)).toBe(3499);
  log.hear(3600, clockMs + 1000);
  expect(log.at(clockMs + 1000)).toBe(3600);
});

it("is zero for a client that has not learned the log's time, and the maximum without a timeout", () => {
  const log = new LogTime();
  expect(log.at(5000)).toBe(0);
  expect(log.at(Infinity)).toBe(Number.MAX_SAFE_INTEGER);
});
