/** Who has sent a message, as far as the receiving node can tell. */
export interface SenderIdentity {
  /** The name of its credential in the cluster configuration. */
  readonly name: string | null;
  /** Whether it may name a caller on whose behalf it acts, as a member's gateway does. */
  readonly isTrusted: boolean;
  readonly isAdministrator: boolean;
}

/** A cluster without keys authenticates nobody, and restricts nobody. */
export const anySender: SenderIdentity = { name: null, isTrusted: true, isAdministrator: true };

export const gatewaySender: SenderIdentity = { name: null, isTrusted: true, isAdministrator: false };
