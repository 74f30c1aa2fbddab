/** Translates commands and outcomes for the `table` linearizability model (docs/lincheck.md). */

import type { Command, Outcome } from '../../key-value/commands.js';
import { unreachable } from '../../spec/prelude.js';
import type { Call, Result } from '../linearizability/index.js';

/** Bytes as a latin1 string. The checker deliberately does not share the stores' `textOfKey`. */
export const textIn = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');

const setNames = { always: 'set', absent: 'setIfAbsent', present: 'setIfPresent' } as const;

const argsOf = (command: Command): Call['args'] => {
  switch (command.tag) {
    case 'get':
    case 'length':
    case 'ttl':
    case 'delete':
      return [];
    case 'set':
    case 'append':
      return [textIn(command.value)];
    case 'setWithTtl':
      return [textIn(command.value), command.when, command.ttlMs];
    case 'increment':
      return [command.by];
    case 'add':
      return [textIn(command.by), command.kind];
    case 'overwrite':
      return [command.at, textIn(command.value)];
    case 'expire':
      return [command.ttlMs, command.when];
    case 'compareAndSet':
      return [command.old === null ? null : textIn(command.old), textIn(command.value)];
    default:
      return unreachable(command);
  }
};

/** Converts a command to a call of the model, with bytes as latin1 strings. */
export const callOf = (command: Command): Call => ({
  op: command.tag === 'set' ? setNames[command.when] : command.tag,
  key: textIn(command.key),
  args: argsOf(command),
});

/** Converts an outcome to a result of the model. */
export const resultOf = (outcome: Outcome): Result => {
  switch (outcome.tag) {
    case 'value':
      return outcome.value === null ? null : textIn(outcome.value);
    case 'length':
      return outcome.length;
    case 'ttl':
      return outcome.present ? (outcome.endsInMs ?? -1) : null;
    case 'done':
      return outcome.done;
    case 'number':
      return outcome.number;
    case 'sum':
      return outcome.sum;
    case 'failed':
      return { error: outcome.error };
    default:
      return unreachable(outcome);
  }
};
