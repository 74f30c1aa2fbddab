/** A replicated group: its health, its leader and its load, above the cards of its nodes. */
import type { ComponentChildren, VNode } from 'preact';
import type { GroupView } from '../../src/tools/status/cluster-view.js';
import { amount, count, fill } from './format.js';

const tones: Readonly<Record<GroupView['state'], string>> = {
  healthy: 'good',
  degraded: 'warn',
  unavailable: 'bad',
  removed: 'plain',
  'not a member': 'plain',
};

interface GroupProps {
  readonly group: GroupView;
  readonly children: ComponentChildren;
}

export const Group = ({ group, children }: GroupProps): VNode => {
  const { name, state, leader, size, quota, requestsPerSecond } = group;
  const facts = [
    leader !== undefined && `led by ${leader}`,
    size && amount(size),
    quota && `${fill(quota)} used`,
    requestsPerSecond !== undefined && `${count(requestsPerSecond)} requests per second`,
  ];
  return (
    <section class="column" aria-label={`Group ${name}`}>
      <div class="row">
        <h3>Group {name}</h3>
        <span class={`badge ${tones[state]}`}>{state}</span>
        <span class="muted">{facts.filter(Boolean).join(' · ')}</span>
      </div>
      {children}
    </section>
  );
};
