/** The evidence of a violation in words. */
import type { Violation } from '../../spec/check.js';

const shown = (value: unknown): string =>
  typeof value === 'string' ? value : (JSON.stringify(value) ?? String(value));

/** The component and both values if the evidence names them, then its other fields. Empty if there are none. */
export const evidenceParts = (evidence: Violation['evidence']): readonly string[] => {
  const {
    component,
    where,
    host,
    protocol,
    stack: _stack,
    picture: _picture,
    waitingClients: _clients,
    ...rest
  } = evidence;
  const parts: string[] = [];
  if (component !== undefined && host === undefined && protocol === undefined) parts.push(`in ${shown(component)}`);
  else if (component !== undefined) {
    const place = where === undefined || where === '' ? '' : ` at ${shown(where)}`;
    parts.push(`in ${shown(component)}${place} the host has ${shown(host)} and the protocol ${shown(protocol)}`);
  }
  for (const [name, value] of Object.entries(rest)) if (value !== undefined) parts.push(`${name}: ${shown(value)}`);
  return parts;
};

/** `evidenceParts` on one line. */
export const evidenceWords = (evidence: Violation['evidence']): string => evidenceParts(evidence).join('; ');
