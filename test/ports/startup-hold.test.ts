/** The bounds on the clients that wait for a starting gateway. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { heldClientsMax, StartupHold } from '../../src/network/ports/startup-hold.js';

test('clients wait until the gateway serves, and resume in the order of their arrival', () => {
  const hold = new StartupHold();
  const resumed: string[] = [];
  const wait = (name: string) => hold.wait(1000, (isServing) => resumed.push(`${name} ${isServing}`));
  wait('first');
  wait('gone')();
  wait('second');
  expect(resumed).toEqual([]);
  hold.end('serving');
  hold.end('refusing');
  wait('late');
  expect(resumed).toEqual(['first true', 'second true', 'late true']);
});

test('a client is refused beyond the limit on number or time, and when the node stops', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const hold = new StartupHold();
  const resume = vi.fn();
  for (let i = 0; i <= heldClientsMax; i++) hold.wait(1000, resume);
  expect(resume).toHaveBeenCalledTimes(1);
  vi.advanceTimersByTime(1000);
  hold.wait(1000, resume);
  expect(resume).toHaveBeenCalledTimes(heldClientsMax + 1);
  hold.end('refusing');
  expect(resume.mock.calls).toEqual(Array(heldClientsMax + 2).fill([false]));
});
