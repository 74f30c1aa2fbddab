/** Maps the bootstrap host to its protocol. No other file depends on both. */
import type { Component, HostRefinement, StepContext } from '../../refinement/host/host-refinement.js';

import type { HostTypes } from '../../refinement/system-types.js';
import { holds, violated } from '../../spec/check.js';
import type { BootstrapConstants } from './constants.js';
import type { BootstrapAction, BootstrapHost } from './host.js';
import { type BootstrapMessage, bootstrapCodec } from './messages.js';
import { bootstrapProtocol, type Member, type MemberStep } from './protocol.js';

/** The types of the bootstrap's host and protocol. */
export interface BootstrapTypes extends HostTypes {
  readonly constants: BootstrapConstants;
  readonly host: BootstrapHost;
  readonly state: Member;
  readonly message: BootstrapMessage;
  readonly step: MemberStep;
  readonly action: BootstrapAction;
}

const witness = (
  action: BootstrapAction,
  { received, timeMs }: StepContext<BootstrapMessage>,
): MemberStep | undefined => {
  if (action.action === 'found') return { tag: 'found', drawn: action.drawn };
  if (action.action === 'begin') return { tag: 'begin' };
  if (action.action === 'ask') return timeMs === undefined ? undefined : { tag: 'ask', timeMs };
  const packet = received[action.index];
  return packet === undefined ? undefined : { ...action, tag: 'process', packet };
};

/** The state fields, which have the same names in the host and the protocol. */
const names = [
  'life',
  'question',
  'answered',
  'asked',
  'heard',
  'found',
  'birth',
  'joined',
  'begun',
  'refused',
  'different',
  'nextAskMs',
] as const;

const components = names.map(
  (name): Component<BootstrapHost, Member> => ({ kind: 'whole', name, host: (h) => h[name], protocol: (s) => s[name] }),
);

/** The refinement that the bootstrap's judge checks. */
export const bootstrapRefinement: HostRefinement<BootstrapTypes> = {
  protocol: bootstrapProtocol,
  codec: bootstrapCodec,
  witness,
  components,
  stepInvariants: [
    {
      name: 'a member joins one bootstrap, which lists its incarnation ID unless it rejoins',
      source: 'README.md, "Why"',
      check: (before, after) => {
        const isKept = before.birth === null || after.birth === before.birth;
        const isMine = after.birth === null || after.constants.returns || after.birth.lives[after.index] === after.life;
        if (isKept && isMine) return holds;
        return violated('INVARIANT', 'a member joins one bootstrap, which lists its incarnation ID unless it rejoins', {
          before: before.birth,
          after: after.birth,
          life: after.life,
        });
      },
    },
  ],
  trace: {
    // These three fields never change, so they can be restored from the initial state.
    strip: ({ constants: _, me: _me, index: _index, ...state }) => state,
    restore: (initial, stripped) => ({ ...initial, ...(stripped as Partial<Member>) }),
  },
};
