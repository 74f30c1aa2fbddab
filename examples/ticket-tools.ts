/**
 * Tools for the ticket service of the template `layers`: a client operation, a status column, a subcommand and a
 * benchmark load. docs/extend.md shows how to add this file to a project.
 */
import { AskingClient, codecOf, E } from 'ironkeel';
import {
  type BenchTool,
  type ClientOperations,
  defineCommand,
  exitCodes,
  type StatusTool,
  showValue,
  startRequests,
  type ToolContext,
  toolResultOf,
  UsageError,
  withClient,
} from 'ironkeel/tools';
import { type TicketMessage, ticketSchema } from '../templates/project/messages.js';

const openClient = ({ config, socket }: ToolContext) =>
  AskingClient.open<TicketMessage, 'take', number>(
    'tickets',
    codecOf(ticketSchema),
    {
      targets: config.nodes.slice(0, 1).map(({ address }) => address),
      request: (_, seqno) => ({ tag: 'take', seqno }),
      answer: (_, seqno, m) => (m.tag === 'ticket' && m.seqno === seqno ? m.number : undefined),
    },
    socket,
  );

export const operations: ClientOperations = {
  label: {
    args: ['PREFIX', '[DIGITS]'],
    run: async (context) => {
      const [prefix, digits = '4'] = context.args;
      if (!/^[1-9]$/.test(digits)) throw new UsageError(`DIGITS is "${digits}": give a number from 1 to 9.`);
      const reply = await withClient(openClient(context), (client) => client.ask('take', context.timeoutMs));
      return toolResultOf(reply, (ticket) => showValue(`${prefix}-${String(ticket).padStart(Number(digits), '0')}`));
    },
  },
};

export const status: StatusTool = async ({ askNodes }, timeoutMs) => {
  const replies = await askNodes(timeoutMs);
  return { nodes: replies.map((reply, i) => reply && { ...reply, role: i === 0 ? 'issuer' : 'backup' }) };
};

export const commands = {
  verify: defineCommand({
    description: 'take tickets and check that their numbers rise',
    examples: ['ironkeel verify --config cluster.yaml --tickets 5'],
    flags: { tickets: { type: 'integer', min: 2, default: 10, description: 'how many to take' } },
    run: (context) =>
      withClient(openClient(context), async (client) => {
        let last = 0;
        for (let i = 0; i < context.flags.tickets; i++) {
          const reply = await client.ask('take');
          if (E.isLeft(reply)) return toolResultOf(reply, showValue);
          if (reply.right <= last) return { exitCode: exitCodes.violation, text: `${reply.right} came after ${last}` };
          last = reply.right;
        }
        return { text: `${context.flags.tickets} tickets in order, up to ${last}`, fields: { last } };
      }),
  }),
};

export const bench: BenchTool = {
  start: (context, settings) =>
    startRequests(settings, {
      open: () => openClient(context),
      request: (client, { timeoutMs }) => client.ask('take', timeoutMs),
    }),
};
