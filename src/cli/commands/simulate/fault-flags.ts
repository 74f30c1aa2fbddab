/** `--strength` and `--trigger`: how hard faults strike, and after which events. */

import type { AnyFaultName } from '../../../checks/simulator/faults/faults.js';
import { type Trigger, triggeredFaults } from '../../../checks/simulator/faults/triggers.js';
import type { RunOptions } from '../../../checks/simulator/run-result.js';
import { UsageError } from '../../../platform/outcome.js';
import { shellWord } from '../../../platform/text/quote.js';

/** The flags, each as often as it was given. */
export interface FaultFlags {
  readonly strength?: readonly string[] | undefined;
  readonly trigger?: readonly string[] | undefined;
}

type FaultOptions = Pick<RunOptions, 'strengths' | 'triggers'>;

const strengthMax = 10;

const decimalUpTo = (text: string, max: number): number | undefined =>
  /^\d*\.?\d+$/.test(text) && Number(text) <= max ? Number(text) : undefined;

const strengthsIn = (text: string, faults: readonly AnyFaultName[]): readonly (readonly [AnyFaultName, number])[] => {
  const [, name, number = ''] = /^(?:([^=]*)=)?(.*)$/s.exec(text) ?? [];
  const strength = decimalUpTo(number, strengthMax);
  if (strength === undefined)
    throw new UsageError(
      `--strength takes [FAULT=]N with N from 0 to ${strengthMax}, such as loss=0.5, not "${text}".`,
    );
  const named = faults.filter((fault) => name === undefined || fault === name);
  if (named.length === 0)
    throw new UsageError(
      `--strength ${text} matches no fault of this simulation (${faults.join(', ') || 'none'}). Add the fault to --faults.`,
    );
  return named.map((fault) => [fault, strength]);
};

const triggerIn = (text: string, events: readonly string[]): Trigger => {
  const [, fault = '', after = '', given] = /^([^:]*):(.+?)(?:@([^@]*))?$/.exec(text) ?? [];
  const chance = given === undefined ? undefined : decimalUpTo(given, 1);
  if (!Object.hasOwn(triggeredFaults, fault) || (given !== undefined && !chance))
    throw new UsageError(
      `--trigger takes FAULT:EVENT[@CHANCE], not "${text}". FAULT is one of ${Object.keys(triggeredFaults).join(', ')}, and CHANCE is above 0 and at most 1.`,
    );
  if (!events.includes(after))
    throw new UsageError(`Unknown event "${after}" in --trigger. Choose from ${events.join(', ')}.`);
  return { after, fault: fault as Trigger['fault'], ...(chance !== undefined && { chance }) };
};

/** The options of runs with `faults`, in a system with `events`. A later strength replaces an earlier one. */
export const faultOptionsFor = (
  { strength, trigger }: FaultFlags,
  faults: readonly AnyFaultName[],
  events: readonly string[],
): FaultOptions => ({
  ...(strength && {
    strengths: Object.fromEntries(
      strength.flatMap((list) => list.split(',')).flatMap((one) => strengthsIn(one, faults)),
    ),
  }),
  ...(trigger && { triggers: trigger.map((text) => triggerIn(text, events)) }),
});

/** The flags that ask for these options again. */
export const faultFlagsOf = ({ strengths = {}, triggers = [] }: FaultOptions): readonly string[] => {
  const pairs = Object.entries(strengths).map(([fault, strength]) => `${fault}=${strength}`);
  const texts = triggers.map(
    ({ fault, after, chance }) => `${fault}:${after}${chance === undefined ? '' : `@${chance}`}`,
  );
  return [
    ...(pairs.length === 0 ? [] : [`--strength ${pairs.join(',')}`]),
    ...texts.map((text) => `--trigger ${shellWord(text)}`),
  ];
};
