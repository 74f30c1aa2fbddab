/** One cluster: its health, its figures, its nodes and its events. */

import type { ComponentChildren, VNode } from 'preact';
import type { ActionResult, ClusterPanel } from '../../src/cli/dashboard/model.js';
import type { ClusterView } from '../../src/tools/status/cluster-view.js';
import { problemsBesideUnderstudies } from '../../src/tools/status/understudy-problem.js';
import { capitalized } from '../shared/page.js';
import { Calls } from './calls.js';
import { Chart } from './chart.js';
import { Events, Refusal } from './events.js';
import { bytes, count, milliseconds, timeOfDay } from './format.js';
import { Group } from './group.js';
import { type Act, Buttons, NodeCard } from './nodes.js';
import { Shards } from './shards.js';
import { Unsaved } from './unsaved.js';

const tones = { healthy: 'good', degraded: 'warn', full: 'bad', unavailable: 'bad', inconsistent: 'bad' } as const;

const activities = {
  reload: ['info', 'Reloading', 'The cluster is changing to the saved code.'],
  reset: ['info', 'Resetting', 'The nodes are starting again without their data.'],
} as const;

const summaryOf = (view: ClusterView): string => {
  const { nodes, leader, mayBeUnavailable } = view;
  const members = nodes.filter(({ state }) => state !== 'removed');
  const up = members.filter(({ state }) => state === 'up').length;
  const understudies = nodes.filter(({ understudy }) => understudy !== undefined).map(({ id }) => id);
  const sentences = [
    `${up} of ${members.length} nodes are up`,
    ...(leader === undefined ? [] : [`the leader is ${leader}`]),
    // A bug usually strikes every replica, and one sentence is enough for all of them.
    ...problemsBesideUnderstudies(view),
    ...(understudies.length === 0
      ? []
      : [
          `the protocol has replaced faulty host code on ${understudies.join(', ')}`,
          'a node runs its host code again once you restart it',
        ]),
    ...(mayBeUnavailable ? ['this system does not report which nodes it needs to serve clients'] : []),
  ];
  return sentences.map((sentence) => `${capitalized(sentence)}.`).join(' ');
};

const healthOf = (
  { view, development }: ClusterPanel,
  isStale: boolean,
): readonly [tone: string, headline: string, summary: string] => {
  if (isStale)
    return ['warn', 'The state of the cluster is unknown', `The metrics below are from ${timeOfDay(view.timeMs)}.`];
  const activity = development?.activity;
  return activity === undefined ? [tones[view.health], view.headline, summaryOf(view)] : activities[activity];
};

const sumOf = (values: readonly (number | undefined)[]): number | undefined =>
  values.every((value) => value === undefined)
    ? undefined
    : values.reduce<number>((sum, value) => sum + (value ?? 0), 0);

interface FigureProps {
  readonly name: string;
  readonly value: string;
  readonly aside?: string | undefined;
  readonly children?: ComponentChildren;
}

const Figure = ({ name, value, aside, children }: FigureProps): VNode => (
  <section class="card figure" aria-label={name}>
    <h3>{name}</h3>
    <p>
      <b>{value}</b> <span class="muted">{aside}</span>
    </p>
    {children}
  </section>
);

const Figures = ({ panel: { view, samples } }: { readonly panel: ClusterPanel }): VNode => {
  const { nodes, events, requestsPerSecond } = view;
  const kind = samples.some(({ request }) => request !== undefined) ? 'request' : 'step';
  const latency = samples.at(-1)?.[kind];
  const times = samples.map(({ timeMs }) => timeMs);
  const marks = events.filter(({ event, refusal }) => refusal !== undefined || event === 'nodeDown');
  const chart = (
    format: (value: number | undefined) => string,
    ...series: readonly (number | undefined)[][]
  ): VNode => <Chart times={times} series={series} marks={marks} format={format} />;
  const checkedPerSecond = sumOf(nodes.map((node) => node.stepsCheckedPerSecond));
  const members = nodes.filter(({ state }) => state !== 'removed' && state !== 'not a member');
  const scopeOf = (figure: 'storageBytes' | 'stepsChecked'): string => {
    const reporting = members.filter((node) => node[figure] !== undefined).length;
    return reporting === members.length ? 'on all nodes' : `on ${reporting} of ${members.length} nodes`;
  };
  const checked = sumOf(members.map((node) => node.stepsChecked));
  const stored = sumOf(members.map((node) => node.storageBytes));
  return (
    <div class="figures">
      <Figure
        name="Requests per second"
        value={count(requestsPerSecond)}
        aside={requestsPerSecond === undefined ? 'not reported' : undefined}
      >
        {chart(
          count,
          samples.map((sample) => sample.requestsPerSecond),
        )}
      </Figure>
      <Figure
        name={kind === 'request' ? 'Request latency' : 'Step latency'}
        value={milliseconds(latency?.p50Ms)}
        aside={latency && `median · ${milliseconds(latency.p99Ms)} p99 (dashed)`}
      >
        {chart(
          milliseconds,
          samples.map((sample) => sample[kind]?.p50Ms),
          samples.map((sample) => sample[kind]?.p99Ms),
        )}
      </Figure>
      <div class="totals">
        <Figure
          name="Steps checked"
          value={count(checked)}
          aside={
            checked === undefined
              ? undefined
              : `${scopeOf('stepsChecked')}${checkedPerSecond === undefined ? '' : `, ${count(checkedPerSecond)} per second`}`
          }
        />
        <Figure
          name="Storage"
          value={bytes(stored)}
          aside={stored === undefined ? 'no data directory reported' : scopeOf('storageBytes')}
        />
      </div>
    </div>
  );
};

interface ClusterProps {
  readonly panel: ClusterPanel;
  readonly isStale: boolean;
  readonly result: ActionResult | undefined;
  readonly act: Act;
}

export const Cluster = ({ panel, isStale, result, act }: ClusterProps): VNode => {
  const { view, controls, development } = panel;
  const [tone, health, summary] = healthOf(panel, isStale);
  const controlsOf = (node: string | undefined) => controls?.filter((control) => control.node === node) ?? [];
  const cards = (nodes: ClusterView['nodes'], leader: string | undefined): VNode => (
    <div class="nodes">
      {nodes.map((node) => (
        <NodeCard key={node.id} node={node} isLeader={node.id === leader} controls={controlsOf(node.id)} act={act} />
      ))}
    </div>
  );
  const owners = view.groups?.map(({ name }) => name) ?? view.nodes.map(({ id }) => id);
  return (
    <>
      <section class={`banner health ${tone}`} aria-label="Health">
        <div aria-live="polite">
          <h2>{health}</h2>
          <p>{summary}</p>
        </div>
        {development === undefined && <Buttons controls={controlsOf(undefined)} act={act} />}
      </section>
      {development?.notice && <Unsaved notice={development.notice} reset={controlsOf(undefined)[0]} act={act} />}
      {development && <Calls requests={development.requests} />}
      <Figures panel={panel} />
      <div class="columns">
        <div class="column">
          <div class="row">
            <h2>Nodes</h2>
            <p role="status" class={result?.ok === false ? 'failed' : 'muted'}>
              {result?.text}
            </p>
          </div>
          {view.groups?.map((group) => (
            <Group key={group.name} group={group}>
              {cards(
                view.nodes.filter((node) => node.group === group.name),
                group.leader,
              )}
            </Group>
          )) ?? cards(view.nodes, view.leader)}
          <Refusal panel={panel} />
          {view.shards && <Shards shards={view.shards} owners={owners} />}
        </div>
        <Events panel={panel} />
      </div>
    </>
  );
};
