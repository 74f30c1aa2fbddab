/**
 * Prints the commands, arguments and flags of the built package in the working directory, as JSON. It starts the real
 * executable and takes the command tree at the moment when commander would parse, so no command runs.
 */
import { writeSync } from 'node:fs';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

const require = createRequire(resolve('package.json'));
const { Command } = require('commander');
const executable = resolve(Object.values(require('./package.json').bin)[0]);

/** The declared choices, or else the words of the help text that the flag's own parser accepts. */
const choicesOf = ({ argChoices, parseArg, description }) => {
  if (argChoices !== undefined) return [...argChoices].sort();
  const accepts = (word) => {
    try {
      parseArg(word);
      return true;
    } catch {
      return false;
    }
  };
  if (parseArg === undefined || accepts('no-such-choice')) return undefined;
  const words = [...new Set(description.match(/[a-z][\w-]*/gi))].filter(accepts).sort();
  return words.length === 0 ? undefined : words;
};

const flagsOf = (option) => {
  const flag = {
    value: option.required ? 'required' : option.optional ? 'optional' : 'none',
    mandatory: (option.mandatory && option.defaultValue === undefined) || undefined,
    variadic: option.variadic || undefined,
    choices: choicesOf(option),
  };
  return [option.long, option.short].filter(Boolean).map((name) => [name, flag]);
};

const commandsOf = (command, path) => {
  const described = {
    arguments: command.registeredArguments.map((argument) => ({
      name: argument.name(),
      mandatory: argument.required || undefined,
      variadic: argument.variadic || undefined,
      choices: choicesOf(argument),
    })),
    flags: Object.fromEntries(command.options.flatMap(flagsOf)),
  };
  const below = command.commands.flatMap((one) =>
    [one.name(), ...one.aliases()].flatMap((name) => commandsOf(one, `${path} ${name}`)),
  );
  return [[path, described], ...below];
};

Command.prototype.parseAsync = function print() {
  writeSync(1, JSON.stringify(Object.fromEntries(commandsOf(this, this.name()))));
  process.exit(0);
};

process.argv = [process.execPath, executable, '--help'];
await import(pathToFileURL(executable).href);
