/**
 * Key versions, which let a client notice any change to a key (docs/adr/0035-key-versions.md). A store issues a
 * version when a client asks for one, and deletes it at the key's next change. It never issues a number twice.
 */
import { type Schema, schema } from '../network/codec/schema.js';
import type { Command, Outcome, WireBounds } from './commands.js';

/** A condition: the key still has this version. */
export interface ExpectedVersion {
  readonly key: Uint8Array;
  readonly version: number;
}

/** The schema of such a condition. */
export const expectedVersionSchemaOf = ({ keyBytes }: Pick<WireBounds, 'keyBytes'>): Schema<ExpectedVersion> =>
  schema((S) => S.struct<ExpectedVersion>({ key: S.bytes(keyBytes), version: S.nat }));

/** A store keeps this many versions of unchanged keys before it drops the oldest. One transaction can use them all. */
export const versionsKept = 65_536;

/** How many of `versionsKept` a key counts as, so that long keys cannot make the table large. */
export const versionWeight = ({ length }: { readonly length: number }): number => Math.max(1, Math.ceil(length / 128));

/**
 * Whether a command with this outcome changed its key. As in Redis, storing the same value or TTL again is a change.
 */
export const isChange = (command: Command, outcome: Outcome): boolean => {
  switch (outcome.tag) {
    case 'done':
      return outcome.done;
    case 'number':
      return command.tag !== 'overwrite' || command.value.length > 0;
    default:
      return outcome.tag === 'sum';
  }
};
