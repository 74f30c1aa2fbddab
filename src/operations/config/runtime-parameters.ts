/** The parameters that a node's runtime reads. No protocol sees them, so they are in no state and no WAL. */
import type { ParameterTable } from '../../spec/constants.js';

export const runtimeParameterTable = {
  requestCpuMsMax: [4000, 10, 86_400_000, "CPU time after which a service's request, read or timer fails", 'own'],
} as const satisfies ParameterTable;

interface Shape {
  readonly parameters: ParameterTable;
  readonly applicationFiles?: boolean;
  readonly api?: unknown;
}

/** All that a configuration may set under `parameters`. */
export const configurableParameters = ({ parameters, applicationFiles, api }: Shape): ParameterTable =>
  applicationFiles === true || api !== undefined ? { ...runtimeParameterTable, ...parameters } : parameters;

/** Separates the runtime's parameters from those of the system. */
export const splitParameters = (
  shape: Shape,
  written: Readonly<Record<string, number>>,
): { readonly parameters: Readonly<Record<string, number>>; readonly requestCpuMsMax?: number } => {
  const { requestCpuMsMax, ...parameters } = written;
  if (requestCpuMsMax === undefined) return { parameters };
  return { parameters: 'requestCpuMsMax' in shape.parameters ? written : parameters, requestCpuMsMax };
};
