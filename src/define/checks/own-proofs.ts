/** Keeps proved modules from passing to a copy of a system that has another protocol. */

/** For each `proofs` function, the protocol of the first system that declared it. */
const protocols = new WeakMap<object, object>();

/** `parts`, without `proofs` if those were declared for another protocol: their links would misread its steps. */
export const withOwnProofs = <P extends { readonly protocol: object; readonly proofs?: object }>(parts: P): P => {
  const { proofs, ...others } = parts;
  if (proofs === undefined) return parts;
  if (!protocols.has(proofs)) protocols.set(proofs, parts.protocol);
  return protocols.get(proofs) === parts.protocol ? parts : (others as P);
};
