/** How host code with numbers is tied to the protocol with numbers. */

import type { ActionTypes } from '../../../refinement/definition.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { HostLayer } from '../../compose/layer.js';
import { SeenNumbers, SeqNumHost } from './host.js';
import type { Numbered } from './messages.js';
import type { NumberedState, Seen } from './protocol.js';

const numbersOf = ({ floor, above }: Seen): SeenNumbers => {
  const numbers = new SeenNumbers();
  numbers.floor = floor;
  for (const number of above) numbers.above.add(number);
  return numbers;
};

export const numberedHost = <T extends ActionTypes>(
  aboveMax: number,
): HostLayer<T, NumberedState<T['state']>, Numbered<T['message']>, SeqNumHost<T['message'], T['host']>> => ({
  around: (inner) => new SeqNumHost(inner, aboveMax),
  restore: (host, { next, seen }) => {
    for (const [target, number] of next) host.sent.set(target, number);
    for (const [source, numbers] of seen) host.seen.set(source, numbersOf(numbers));
  },
  components: [
    {
      kind: 'table',
      name: 'sent numbers',
      hostAt: ({ sent }, target) => sent.get(target as EndPoint),
      hostKeys: ({ sent }) => sent.keys(),
      hostSize: ({ sent }) => sent.size,
      protocol: ({ next }) => next,
    },
    {
      kind: 'table',
      name: 'seen numbers',
      hostAt: ({ seen }, source) => {
        const numbers = seen.get(source as EndPoint);
        return numbers && { floor: numbers.floor, above: [...numbers.above].sort((a, b) => a - b) };
      },
      hostKeys: ({ seen }) => seen.keys(),
      hostSize: ({ seen }) => seen.size,
      protocol: ({ seen }) => seen,
    },
  ],
});
