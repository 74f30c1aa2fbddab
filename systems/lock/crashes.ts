/** The protocol of the lock on durable nodes that crash. Time is left out as in exploration.ts. */
import { crashModel, inMemory, type NamedStep } from '../../src/checks/explorer/crash-model.js';
import { always, sometimes } from '../../src/checks/explorer/index.js';
import { codecOf } from '../../src/network/codec/message-codec.js';
import { O } from '../../src/spec/prelude.js';
import { lockExploration } from './exploration.js';
import { type LockMessage, lockSchema } from './messages.js';
import { lockProtocol, type Node } from './protocol.js';

/** A ring of `size` nodes, for two laps of the lock. Each node may have up to `waitingMax` unsynced steps. */
export const lockCrashes = (size: number, waitingMax: number) => {
  const { constants, hosts } = lockExploration(size);
  const epochsMax = 2 * size + 1;
  return crashModel<Node, LockMessage>({
    name: `lock with ${size} nodes that crash`,
    first: hosts.map((me) => lockProtocol.init(constants, me)),
    steps: function* (state, node, sent): Iterable<NamedStep<Node, LockMessage>> {
      const inbox = sent.filter(({ target }) => target === state.place.me);
      for (const step of lockProtocol.enabledSteps(state, { inbox, nowMs: 0 })) {
        const next = lockProtocol.step(state, step);
        if (O.isSome(next) && next.value.state.epoch <= epochsMax) yield [`${step.tag}(${node})`, next.value];
      }
    },
    encode: codecOf(lockSchema).encode,
    waitingMax,
    properties: [
      always(
        'at most one node holds the lock',
        (s) => s.nodes.filter((n) => inMemory(n).role.tag === 'holding').length < 2,
      ),
      sometimes('the lock went round twice', (s) => s.nodes.some(({ durable }) => durable.epoch === epochsMax)),
    ],
  });
};
