/** `ironkeel member`: adds, removes and replaces members of a cluster that runs. */
import type { Command } from 'commander';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { askConditions } from '../../system/ask-conditions.js';
import type { MemberChange, MemberOffice, MembersTold } from '../../system/member-office.js';
import type { LoadedCluster } from '../cluster-config.js';
import { conclude, exitCodes, UsageError, wholeFlag } from '../output/outcome.js';
import { table } from '../output/table.js';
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

const assertNoneUnderWay = (office: Office): void => {
  const { awaited } = office.told;
  if (awaited.length === 0) return;
  throw new UsageError(
    `A change is under way: ${listed(office, awaited)} was added, and has not caught up yet; wait for it, or remove it.`,
  );
};

/** Why the node cannot be added; else what to order. */
const adding = async (office: Office, file: string, word: string): Promise<NonNullable<MemberChange['add']>> => {
  const { config } = office;
  const node = config.nodes.find(({ id }) => id === word);
  if (node === undefined)
    throw new UsageError(`The node "${word}" is not in ${file}: name it under "nodes", with "joined: true".`);
  const i = config.nodes.indexOf(node);
  const conditions = await askConditions(config, answerTimeoutMs);
  if (E.isLeft(conditions)) throw new UsageError(`No socket can be opened to ask from: ${conditions.left}.`);
  if (conditions.right[i] === undefined)
    throw new UsageError(
      `${word} does not answer at ${node.address}: start it first, with ironkeel serve --join or --in-memory, and nothing is changed until then.`,
    );
  assertNoneUnderWay(office);
  return { address: node.address, key: config.keys?.members.get(node.address) ?? '' };
};

const removing = (office: Office, word: string): EndPoint => {
  const { told } = office;
  const node = nodeNamed(office, word);
  if (node === undefined || ![...told.members, ...told.awaited].includes(node.address))
    throw new UsageError(`${word} is no member of the cluster: its members are ${listed(office, told.members)}.`);
  return node.address;
};

/** Throws where those that would be left could decide nothing. */
const assertGoesOn = (office: Office, word: string, remove: EndPoint): void => {
  const { members, answered } = office.told;
  const rest = members.filter((member) => member !== remove);
  if (rest.length === 0)
    throw new UsageError(`${word} is the last member of the cluster: add another one before it is removed.`);
  const running = rest.filter((member) => answered.includes(member));
  if (2 * running.length > rest.length) return;
  const silent = rest.filter((member) => !answered.includes(member));
  throw new UsageError(
    `Without ${word} the cluster would stand still, since ${listed(office, silent)} did not answer: start what has stopped first.`,
  );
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

const change = async (office: Office, flags: MemberFlags, wanted: MemberChange): Promise<void> => {
  const ended = await office.office.order(office.config, office.told, wanted, flags.timeout);
  if (E.isLeft(ended)) throw new UsageError(`Nothing was changed: ${ended.left}.`);
  const { told, late, rest = 'it goes on by itself' } = ended.right;
  if (late) process.stderr.write(`ironkeel: the change was not seen to be done within ${flags.timeout} ms: ${rest}.\n`);
  show({ ...office, told }, flags, late ? exitCodes.inconclusive : exitCodes.ok);
};

const add = async (word: string, flags: MemberFlags): Promise<void> => {
  const office = await openOffice(flags);
  const known = nodeNamed(office, word)?.address;
  if (known !== undefined && office.told.members.includes(known))
    throw new UsageError(`${word} is a member of the cluster already.`);
  await change(office, flags, { add: await adding(office, flags.config, word), remove: null });
};

const remove = async (word: string, flags: MemberFlags): Promise<void> => {
  const office = await openOffice(flags);
  const address = removing(office, word);
  if (office.told.members.includes(address)) {
    assertNoneUnderWay(office);
    assertGoesOn(office, word, address);
  }
  await change(office, flags, { add: null, remove: address });
};

const replace = async (word: string, by: string, flags: MemberFlags): Promise<void> => {
  const office = await openOffice(flags);
  const address = removing(office, word);
  const comes = office.config.nodes.find(({ id }) => id === by);
  if (comes !== undefined && office.told.members.includes(comes.address))
    throw new UsageError(`${by} is a member of the cluster already: remove ${word}, and nobody need come for it.`);
  assertGoesOn(office, word, address);
  await change(office, flags, { add: await adding(office, flags.config, by), remove: address });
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
  ).action(add);
  withFlags(member.command('remove').description('remove a member').argument('<id>', 'its id, or its address')).action(
    remove,
  );
  withFlags(
    member
      .command('replace')
      .description('remove a member and add another one in one change: for a replica that is lost')
      .argument('<id>', 'who goes')
      .argument('<other>', 'who comes'),
  ).action(replace);
};
