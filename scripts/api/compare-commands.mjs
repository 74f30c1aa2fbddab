/** Finds what a script that worked with one command report can no longer do with another. */
import { sorted } from './compiler.mjs';
import { isInEvidence } from './value-flow.mjs';

const missing = (old = [], now = []) => old.filter((item) => !now.includes(item));

/** Compares the entries of two objects that have the same name, and reports those that are gone. */
const each = (old, now, label, compare) =>
  Object.entries(old).flatMap(([name, was]) =>
    Object.hasOwn(now, name) ? compare(was, now[name], label(name)) : [`${label(name)}: removed`],
  );

/** What flags and arguments have in common. */
const inputBreaks = (was, is, where) => [
  ...(is.mandatory && !was.mandatory ? [`${where}: now required`] : []),
  ...(was.variadic && !is.variadic ? [`${where}: no longer takes several values`] : []),
  ...(was.value !== is.value && (was.value !== 'required' || is.value !== 'optional')
    ? [`${where}: value changed from ${was.value} to ${is.value}`]
    : []),
  ...((is.choices && missing(was.choices, is.choices).map((word) => `${where}: no longer accepts ${word}`)) ?? []),
];

const commandBreaks = (was, is, where) => [
  ...each(was.flags, is.flags, (flag) => `${where} ${flag}`, inputBreaks),
  ...Object.entries(is.flags)
    .filter(([flag, { mandatory }]) => mandatory && !Object.hasOwn(was.flags, flag))
    .map(([flag]) => `${where} ${flag}: now required`),
  ...was.arguments.flatMap((argument, i) => {
    const here = `${where} <${argument.name}>`;
    return i < is.arguments.length ? inputBreaks(argument, is.arguments[i], here) : [`${here}: removed`];
  }),
  ...is.arguments
    .slice(was.arguments.length)
    .flatMap(({ name, mandatory }) => (mandatory ? [`${where} <${name}>: now required`] : [])),
];

/** A removed object is reported once, and not again for each of its fields. */
const fieldBreaks = (old, now, where) => {
  const isInRemoved = (path) => {
    const parent = path.replace(/(\[\]|\.[^.]*?)$/, '');
    return parent !== path && Object.hasOwn(old, parent) && !Object.hasOwn(now, parent);
  };
  const outermost = Object.fromEntries(
    Object.entries(old).filter(([path]) => !isInRemoved(path) && !isInEvidence(path)),
  );
  const kindBreaks = (was, is, here) =>
    was.includes('unknown')
      ? []
      : missing(is.split(' | '), was.split(' | ')).map((kind) => `${here}: may now be ${kind}`);
  return each(outermost, now, (path) => `${where} ${path}`, kindBreaks);
};

/** Fields that were printed together must still be: one that only another mode of the command prints is lost. */
const jsonBreaks = (was, is, where) => {
  const outputs = is.outputs.map((output) => output.split(' '));
  const apart = was.outputs.flatMap((output) => {
    const names = output.split(' ').filter((name) => Object.hasOwn(is.fields, name));
    const [least = []] = outputs.map((other) => missing(names, other)).sort((a, b) => a.length - b.length);
    return least.map(
      (name) => `${where} ${name}: removed from the output that has ${missing(names, least).slice(0, 3).join(', ')}`,
    );
  });
  return [...fieldBreaks(was.fields, is.fields, where), ...apart];
};

/** The breaking changes between two command reports. */
export const commandBreaksBetween = (old, now) => {
  const words = (what) => (was, is, where) => missing(was, is).map((word) => `${where}: ${what} ${word}`);
  return sorted([
    ...each(old.commands, now.commands, (name) => name, commandBreaks),
    // A flag without a list is no longer limited to one. Whether it still exists is checked with its command.
    ...each(old.flagWords, { ...old.flagWords, ...now.flagWords }, (flag) => flag, words('no longer accepts')),
    ...each(old.json, now.json, (name) => `ironkeel ${name} --json`, jsonBreaks),
    ...each(old.logEvents, now.logEvents, (name) => `log event ${name}`, fieldBreaks),
    ...each(old.metrics, now.metrics, (name) => `metric ${name}`, words('no longer has the label')),
    ...missing(old.clientOperations, now.clientOperations).map((name) => `ironkeel client ${name}: removed`),
    ...missing(old.routes, now.routes).map((route) => `route ${route}: removed`),
  ]);
};
