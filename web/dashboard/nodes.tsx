/** A node's card, and the demo's buttons. */
import type { VNode } from 'preact';
import type { Control } from '../../src/cli/dashboard/model.js';
import type { NodeState, NodeView } from '../../src/tools/status/cluster-view.js';
import { capitalized, classes } from '../shared/page.js';
import { amount, bytes, count, fill, milliseconds } from './format.js';

/** `undefined` if the page has no token. */
export type Act = ((control: Control) => void) | undefined;

export const Buttons = ({ controls, act }: { readonly controls: readonly Control[]; readonly act: Act }): VNode => (
  <div class="row buttons">
    {controls.map((control) => {
      const { action, label, node, hint } = control;
      const isEnabled = control.isEnabled && act !== undefined;
      // A `disabled` button would lose the keyboard's focus at the moment it is pressed. The server decides.
      return (
        <button
          key={action}
          type="button"
          class={classes(node === undefined && isEnabled && 'primary')}
          title={hint}
          aria-disabled={!isEnabled}
          onClick={() => act?.(control)}
        >
          {label}
        </button>
      );
    })}
  </div>
);

const tones: Readonly<Partial<Record<NodeState, string>>> = { up: 'good', down: 'bad', removed: 'plain' };

const figuresOf = (node: NodeView): readonly (readonly [string, string])[] => {
  const version = [node.release, node.protocolVersion && `protocol ${node.protocolVersion}`].filter(Boolean).join(', ');
  const { etcd_revision: revision, etcd_leases: leases, etcd_watchers: watchers } = node.figures ?? {};
  const all = [
    ['Lag', node.lag && amount(node.lag)],
    ['Requests', node.requestsPerSecond !== undefined && `${count(node.requestsPerSecond)} per second`],
    ['Steps checked', node.stepsChecked !== undefined && count(node.stepsChecked)],
    ['Disk sync', node.latency?.sync && milliseconds(node.latency.sync.meanMs)],
    ['Holds', node.size && amount(node.size)],
    ['Quota', node.quota && fill(node.quota)],
    ['Revision', revision !== undefined && count(revision)],
    ['Leases', leases !== undefined && count(leases)],
    ['Watchers', watchers !== undefined && count(watchers)],
    ['Storage', node.steps !== undefined && (node.storageBytes === undefined ? 'in memory' : bytes(node.storageBytes))],
    ['Release', version],
  ] as const;
  return all.flatMap(([name, text]) => (text ? [[name, text] as const] : []));
};

const problemsOf = ({ state, problem, unreachable = [] }: NodeView): readonly string[] => [
  ...(problem === undefined ? (state === 'down' ? ['The node does not answer.'] : []) : [`${capitalized(problem)}.`]),
  ...(unreachable.length === 0 ? [] : [`Cannot reach ${unreachable.join(', ')}.`]),
];

interface NodeCardProps {
  readonly node: NodeView;
  readonly isLeader: boolean;
  readonly controls: readonly Control[];
  readonly act: Act;
}

export const NodeCard = ({ node, isLeader, controls, act }: NodeCardProps): VNode => {
  const { id, address, state, role, understudy } = node;
  const problems = problemsOf(node);
  return (
    <section class={classes('card node', isLeader && 'leader', state === 'down' && 'down')} aria-label={`Node ${id}`}>
      <div class="row">
        <h3>{id}</h3>
        {role !== undefined && <span class={`badge ${isLeader ? 'info' : 'plain'}`}>{role}</span>}
        {understudy && (
          <span class="badge warn" title="The protocol has taken over from the node's host code">
            understudy
          </span>
        )}
        <span class={`badge push ${tones[state] ?? 'warn'}`}>{state}</span>
      </div>
      <code class="muted">{address}</code>
      {problems.length > 0 && <p class={state === 'removed' ? 'muted' : 'failed'}>{problems.join(' ')}</p>}
      <dl class="pairs">
        {figuresOf(node).map(([name, text]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{text}</dd>
          </div>
        ))}
      </dl>
      {controls.length > 0 && <Buttons controls={controls} act={act} />}
    </section>
  );
};
