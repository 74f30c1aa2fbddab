import { afterEach, expect, it } from 'vitest';
import { type ClusterConfig, E, endPoint, openLibrary, stack, type Violation } from '../../src/index.js';
import { Bench } from '../cli/command-line.js';
import { cellsWith, type VotingBug, votingWith } from './cells.js';
import { must } from './processes.js';

const bench = new Bench();
const opened: { close(): Promise<void> }[] = [];
afterEach(async () => {
  for (const one of opened.splice(0)) await one.close();
  await bench.clean();
});

it('runs a judged library against a node, and stops it at a wrong step or a wrong configuration', async () => {
  const system = (bug?: VotingBug) => stack(votingWith(bug), cellsWith());
  const me = endPoint(`127.0.0.1:${(await bench.ports(1))[0]}`);
  const config: ClusterConfig = {
    cluster: 'test',
    system: 'voting',
    application: undefined,
    nodes: [{ id: 'a', address: me }],
    parameters: {},
    network: { datagramBytesMax: 1200, inboxMessagesMax: 1000 },
  };
  /** The first reply to a proposal, or the violation that stopped the library. */
  const propose = async (value: number, bug?: VotingBug, given = config) => {
    let settle: (ending: unknown) => void = () => undefined;
    const ended = new Promise((resolve) => {
      settle = resolve;
    });
    const onViolation = ({ code, evidence }: Violation): void => settle({ code, ...evidence });
    const library = must(
      await openLibrary(system(bug), given, { onMessage: (message) => settle(message), onViolation }),
    );
    opened.push(library);
    library.send({ tag: 'propose', round: 0, value });
    return { ended };
  };
  // Both start before the node, so they must hold their proposals until it replies.
  const [early, misconfigured] = [
    await propose(1),
    await propose(9, undefined, { ...config, parameters: { cellResendMs: 7 } }),
  ];
  const ignored = (): undefined => undefined;
  const events = {
    onRefused: ignored,
    onBirth: ignored,
    onReturning: ignored,
    onExcluded: ignored,
    onWaiting: ignored,
  };
  const options = { ...events, me, check: 'inline', objection: ignored, onStateNotWritten: ignored } as const;
  opened.push(must(await system().serve(config, options, 'host')));
  expect(await early.ended).toEqual({ tag: 'won', round: 0, value: 1 });
  expect(await misconfigured.ended).toEqual({ code: 'CONFIGURATION_DIFFERS' });
  expect(await (await propose(2)).ended).toEqual({ tag: 'won', round: 0, value: 1 });
  expect(await (await propose(3, 'hostCallsOtherCell')).ended).toMatchObject({
    code: 'SELF_NOT_SENT',
    layer: 'voting',
  });
  expect(await openLibrary(votingWith(), config, { onMessage: () => undefined })).toEqual(
    E.left(expect.stringContaining('open the library of its stack')),
  );
});
