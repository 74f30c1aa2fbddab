/** The host steps of journals and node traces as records. */
import type { StepEvent, StepRecord } from '../../host/step/step-io.js';
import { toPlain } from '../../refinement/values/index.js';
import { E } from '../../spec/prelude.js';
import { decoderFor, type MessageDecoder } from '../earlier-files.js';
import type { InspectedRecord, SystemLookup } from './inspected-file.js';

/** The decoder for a file of this system and format version, if the system is known. */
export const decoderOf = async (
  lookup: SystemLookup,
  name: string,
  version: number,
): Promise<MessageDecoder | undefined> => {
  const system = await lookup(name);
  return system && decoderFor(system, version);
};

const withMessage = (event: StepEvent, decode: MessageDecoder | undefined): object => {
  const message = 'bytes' in event ? decode?.(event.bytes) : undefined;
  return message === undefined || E.isLeft(message) ? event : { ...event, message: message.right };
};

/** An event keeps its bytes, and gains a `message` if they can be decoded. */
export const stepRecord = (step: StepRecord<unknown>, decode: MessageDecoder | undefined): InspectedRecord => ({
  type: 'step',
  ...(toPlain({ ...step, events: step.events.map((event) => withMessage(event, decode)) }) as object),
});
