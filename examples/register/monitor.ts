/** The link to Register.tla. It lists only the names that have no namesake in the protocol. */
import { linkOf } from 'ironkeel/refinement';
import { compiled } from './compiled.js';
import { protocol, schema } from './protocol.js';

export const monitor = linkOf(protocol, {
  schema,
  module: compiled,
  constants: ({ nodes }) => ({ Owner: (bal: number) => nodes[bal % nodes.length] }),
  channels: { decisions: { proposeReply: ({ result }) => result } },
  variables: { proposals: () => [] },
});
