/** `ironkeel member`: adds, removes and replaces members of a cluster that runs. */
import type { Command } from 'commander';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { askConditions } from '../../system/ask-conditions.js';
import {
  type MemberChange,
  type MemberOffice,
  type MembersTold,
  type Objection,
  objectionTo,
} from '../../system/member-office.js';
import { conclude, exitCodes, UsageError, wholeFlag } from '../../system/tools/outcome.js';
import { table } from '../../system/tools/table.js';
import type { LoadedCluster } from '../cluster-config.js';
import { keyFlag, loadAsClient } from '../own-key.js';

interface MemberFlags {
  readonly config: string;
  readonly key?: string;
  readonly timeout: number;
  readonly json?: boolean;
}

/** How long nodes may take to say how they are. */
const answerTimeoutMs = 1000;

/** A cluster, who belongs to it, and who changes that. */
interface Office extends LoadedCluster {
  readonly office: MemberOffice;
  readonly told: MembersTold;
}

const openOffice = async (flags: MemberFlags): Promise<Office> => {
  const loaded = await loadAsClient(flags);
  const { config, system } = loaded;
  const office = await system.members?.();
  if (office === undefined) throw new UsageError(`The members of a cluster of ${system.name} do not change.`);
  const told = await office.ask(config, answerTimeoutMs);
  if (E.isLeft(told)) throw new UsageError(`Nothing is known of the members: ${told.left}.`);
  return { ...loaded, office, told: told.right };
};

type Node = LoadedCluster['config']['nodes'][number];

/** The node that a word means: by its id, or by its address, which may have left the file. */
const nodeNamed = ({ config, told }: Office, word: string): Pick<Node, 'id' | 'address'> | undefined => {
  const node = config.nodes.find(({ id, address }) => id === word || address === word);
  const unnamed = [...told.members, ...told.awaited].find((address) => address === word);
  return node ?? (unnamed && { id: unnamed, address: unnamed });
};

const idOf = ({ config }: LoadedCluster, address: EndPoint): string =>
  config.nodes.find((node) => node.address === address)?.id ?? address;

const listed = (office: Office, addresses: readonly EndPoint[]): string =>
  addresses.map((address) => idOf(office, address)).join(', ');

/** The sentence for an objection; `goes` and `comes` are the operator's words for who does. */
const objectionWords = (
  office: Office,
  why: Objection,
  remove: EndPoint | null,
  goes?: string,
  comes?: string,
): string => {
  const { members, awaited, answered } = office.told;
  const silent = members.filter((member) => member !== remove && !answered.includes(member));
  return {
    unknown: `${goes} is no member of the cluster: its members are ${listed(office, members)}.`,
    known: `${comes} is a member of the cluster already${goes === undefined ? '' : `: remove ${goes}, and nobody need come for it`}.`,
    last: `${goes} is the last member of the cluster: add another one before it is removed.`,
    'under way': `A change is under way: ${listed(office, awaited)} was added, and has not caught up yet; wait for it, or remove it.`,
    standstill: `Without ${goes} the cluster would stand still, since ${listed(office, silent)} did not answer: start what has stopped first.`,
    'no change': 'Nobody is to come or to go.',
  }[why];
};

/** Throws where the node that is to come does not run. */
const assertAnswers = async ({ config }: Office, address: EndPoint, word: string): Promise<void> => {
  const conditions = await askConditions(config, answerTimeoutMs);
  if (E.isLeft(conditions)) throw new UsageError(`No socket can be opened to ask from: ${conditions.left}.`);
  if (conditions.right[config.nodes.findIndex((node) => node.address === address)] === undefined)
    throw new UsageError(
      `${word} does not answer at ${address}: start it first, with ironkeel serve --join or --in-memory, and nothing is changed until then.`,
    );
};

/** What to order so that `goes` goes and `comes` comes. Throws where something speaks against it. */
const wantedOf = async (office: Office, file: string, goes?: string, comes?: string): Promise<MemberChange> => {
  const { config, told } = office;
  const remove = goes === undefined ? null : nodeNamed(office, goes)?.address;
  if (remove === undefined) throw new UsageError(objectionWords(office, 'unknown', null, goes));
  const address = comes === undefined ? null : nodeNamed(office, comes)?.address;
  if (address === undefined)
    throw new UsageError(`The node "${comes}" is not in ${file}: name it under "nodes", with "joined: true".`);
  const add = address && { address, key: config.keys?.members.get(address) ?? '' };
  // In its own place a node comes back by itself.
  const isOwnPlace = remove !== null && remove === address && told.members.includes(remove);
  const why = isOwnPlace ? 'known' : objectionTo(told, { add, remove });
  if (why !== undefined) throw new UsageError(objectionWords(office, why, remove, goes, comes));
  if (add !== null) await assertAnswers(office, add.address, idOf(office, add.address));
  return { add, remove };
};

const memberRows = (office: Office): readonly (readonly string[])[] => {
  const { members, awaited, answered } = office.told;
  return [
    ...members.map((member) => [idOf(office, member), member, answered.includes(member) ? 'member' : 'no answer']),
    ...awaited.map((member) => [idOf(office, member), member, 'catches up, and does not count yet']),
  ];
};

const show = (office: Office, flags: MemberFlags, exitCode: 0 | 4 = exitCodes.ok): void => {
  const rows = memberRows(office);
  const json = flags.json === true;
  if (!json) process.stdout.write(table(['id', 'address', 'is'], rows));
  const { configuration } = office.told;
  const members = rows.map(([id, address, is]) => ({ id, address, is }));
  conclude({ command: 'member', exitCode, json, fields: { configuration, members } });
};

const change = async (flags: MemberFlags, goes?: string, comes?: string): Promise<void> => {
  const office = await openOffice(flags);
  const wanted = await wantedOf(office, flags.config, goes, comes);
  const ended = await office.office.order(office.config, office.told, wanted, flags.timeout);
  if (E.isLeft(ended)) throw new UsageError(`Nothing was changed: ${ended.left}.`);
  const { told, late, rest = 'it goes on by itself' } = ended.right;
  if (late) process.stderr.write(`ironkeel: the change was not seen to be done within ${flags.timeout} ms: ${rest}.\n`);
  show({ ...office, told }, flags, late ? exitCodes.inconclusive : exitCodes.ok);
};

const withFlags = (command: Command): Command =>
  command
    .requiredOption('--config <file>', "the cluster's YAML file")
    .option(...keyFlag)
    .option('--timeout <ms>', 'how long a change may take', wholeFlag('--timeout', 1), 60_000)
    .option('--json', 'print one JSON object as the last line');

/** Adds `member` to the command line. */
export const registerMember = (program: Command): void => {
  const member = program.command('member').description("add, remove and replace a cluster's members while it runs");
  withFlags(member.command('list').description('say who the members are')).action(async (flags: MemberFlags) =>
    show(await openOffice(flags), flags),
  );
  withFlags(
    member.command('add').description('add a node that runs, and wait until it counts').argument('<id>', 'its id'),
  ).action((comes: string, flags: MemberFlags) => change(flags, undefined, comes));
  withFlags(member.command('remove').description('remove a member').argument('<id>', 'its id, or its address')).action(
    (goes: string, flags: MemberFlags) => change(flags, goes),
  );
  withFlags(
    member
      .command('replace')
      .description('remove a member and add another one in one change: for a replica that is lost')
      .argument('<id>', 'who goes')
      .argument('<other>', 'who comes'),
  ).action((goes: string, comes: string, flags: MemberFlags) => change(flags, goes, comes));
};
