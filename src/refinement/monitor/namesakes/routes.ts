/** Decides which messages stand for the elements of each channel, and where their fields come from. It is trusted. */
import type { Packet } from '../../../spec/packet.js';
import type { ChannelOutline, Outline } from '../outline.js';
import type { Row } from '../table.js';
import { formFor, isFields, lackedBy } from './values.js';

/** Returns the element, or those of its fields that have no namesake. With `undefined`, the packet carries none. */
export type Translate = (message: never, packet: never, linked: never) => unknown;

/** The tag of a channel's message, several tags, or a translation for each tag. */
export type Carriers = string | readonly string[] | Readonly<Record<string, Translate | undefined>>;

/** One kind of message that carries an element of a channel. */
export interface Route extends ChannelOutline {
  readonly channel: string;
  readonly tag: string;
  readonly translate: Translate | undefined;
  /** The fields whose values follow from the tag, and the message's own fields as `null`, for those that it omits. */
  readonly fixed: Row;
}

/** The messages' fields by tag, as `fieldsByTag` returns them. */
type Messages = ReadonlyMap<string, readonly string[]>;

const carriersOf = (channel: string, given: Carriers | undefined, messages: Messages) => {
  if (typeof given === 'string' || Array.isArray(given))
    return [given].flat().map((tag: string) => [tag, undefined] as const);
  if (given !== undefined) return Object.entries(given as Exclude<Carriers, string | readonly string[]>);
  const tag = [channel, channel.replace(/s$/, ''), channel.replace(/ies$/, 'y')].find((name) => messages.has(name));
  if (tag !== undefined) return [[tag, undefined] as const];
  throw new Error(
    `no message is named like the channel ${channel}: give the link channels: { ${channel}: 'TAG' }, with one of ${[...messages.keys()].join(', ')}`,
  );
};

/** A field such as `type : {"vote"}` gets the tag, if that is one of its values. */
const taggedFields = ({ element }: ChannelOutline, tag: string): readonly (readonly [string, string])[] =>
  (element.kind === 'record' ? element.forms : [])
    .flatMap((form) => Object.entries(form))
    .flatMap(([field, shape]) => (shape.kind === 'literals' && shape.values.includes(tag) ? [[field, tag]] : []));

/** The element that `packet` carries, before its conversion. `own` is the result of the route's `translate`. */
export const elementOf = (route: Route, { source, target, message }: Packet<object>, own: unknown): unknown => {
  const { channel, tag, element, senderFields, fixed } = route;
  const advice = (): string => `give the link channels: { ${channel}: { ${tag}: (message) => ... } }`;
  if (element.kind !== 'record') {
    if (own !== undefined) return own;
    throw new Error(`an element of ${channel} is no record, so ${tag} has no namesake for it: ${advice()}`);
  }
  if (own !== undefined && !isFields(own)) return own;
  const senders = Object.fromEntries(senderFields.map((field) => [field, source]));
  const given = { source, target, to: target, ...senders, ...fixed, ...message, ...own };
  const form = formFor(given, element.forms);
  if (form === undefined) throw new Error(`the message ${tag} fits none of the records in ${channel}: ${advice()}`);
  const [lacked] = lackedBy(given, form);
  if (lacked === undefined) return given;
  throw new Error(`the message ${tag} has no field ${lacked}, which an element of ${channel} needs: ${advice()}`);
};

/** Throws if a message that the link does not translate lacks a field. Among several forms, its values may decide. */
const assertNamesakes = (route: Route): void => {
  const { element, translate } = route;
  if (translate !== undefined || (element.kind === 'record' && element.forms.length > 1)) return;
  elementOf(route, { source: '', target: '', message: {} } as Packet<object>, undefined);
};

/** The routes by tag. Throws for a channel that no message carries, because its packets would not be checked. */
export const routesOf = (
  { channels }: Outline,
  given: Readonly<Record<string, Carriers | undefined>>,
  messages: Messages,
): ReadonlyMap<string, readonly Route[]> => {
  const routes = Object.entries(channels).flatMap(([channel, outline]) =>
    carriersOf(channel, given[channel], messages).map(([tag, translate]): Route => {
      const declared = messages.get(tag);
      if (declared === undefined)
        throw new Error(
          `the link's channel ${channel} names ${tag}, but the messages are ${[...messages.keys()].join(', ')}`,
        );
      const fixed = Object.fromEntries([...taggedFields(outline, tag), ...declared.map((field) => [field, null])]);
      return { ...outline, channel, tag, translate, fixed };
    }),
  );
  routes.forEach(assertNamesakes);
  return Map.groupBy(routes, ({ tag }) => tag);
};
