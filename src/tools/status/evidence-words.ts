/** The evidence of a violation in words. */
import type { Violation } from '../../spec/check.js';
import type { RefusalView } from './cluster-view.js';

const shown = (value: unknown): string =>
  typeof value === 'string' ? value : (JSON.stringify(value) ?? String(value));

const placeIn = ({ component, where }: Violation['evidence']): string =>
  `${shown(component)}${where === undefined || where === '' ? '' : ` at ${shown(where)}`}`;

/** The component and both values if the evidence names them, then its other fields. Empty if there are none. */
export const evidenceParts = (evidence: Violation['evidence']): readonly string[] => {
  const {
    component,
    where: _where,
    host,
    protocol,
    stack: _stack,
    picture: _picture,
    waitingClients: _clients,
    ...rest
  } = evidence;
  const parts: string[] = [];
  if (component !== undefined && host === undefined && protocol === undefined) parts.push(`in ${shown(component)}`);
  else if (component !== undefined)
    parts.push(`in ${placeIn(evidence)} the host has ${shown(host)} and the protocol ${shown(protocol)}`);
  for (const [name, value] of Object.entries(rest)) if (value !== undefined) parts.push(`${name}: ${shown(value)}`);
  return parts;
};

/** `evidenceParts` on one line. */
export const evidenceWords = (evidence: Violation['evidence']): string => evidenceParts(evidence).join('; ');

/** The values of host and protocol, if the evidence is a difference in their states or packets, and nothing else. */
export const sidesIn = (evidence: Violation['evidence']): RefusalView['sides'] => {
  const { component, host, protocol, hostOnly, protocolOnly } = evidence;
  const partCount = evidenceParts(evidence).length;
  if (component !== undefined && (host !== undefined || protocol !== undefined) && partCount === 1)
    return { place: placeIn(evidence), host: shown(host), protocol: shown(protocol) };
  if (hostOnly === undefined || protocolOnly === undefined || partCount !== 2) return undefined;
  return { host: shown(hostOnly), protocol: shown(protocolOnly) };
};
