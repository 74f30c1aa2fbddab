/**
 * Makes the API reference under .ironkeel/api from the docstrings of all that people can import. Ends with 1 where an
 * exported name has none, or a link in one leads nowhere. With a folder: of that project. `--check` skips
 * rendering the pages, which takes most of the time.
 */
import { relative, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { Application, ReflectionKind } from 'typedoc';

const { values, positionals } = parseArgs({ options: { check: { type: 'boolean' } }, allowPositionals: true });
process.chdir(resolve(positionals[0] ?? '.'));
const app = await Application.bootstrapWithPlugins({ options: 'typedoc.json' });
const project = await app.convert();
if (project === undefined) process.exit(1);
app.validate(project);

/** References are documented where they lead, and namespaces are files. */
const isDocumented = (name) =>
  name.hasComment() ||
  (name.signatures ?? []).some((signature) => signature.hasComment()) ||
  name.kindOf([ReflectionKind.Reference, ReflectionKind.Namespace]);

const fileOf = (name) => relative('.', project.getSymbolIdFromReflection(name).fileName);

const modules = project.children?.every((child) => child.kindOf(ReflectionKind.Module)) ? project.children : [project];
const names = modules.flatMap((module) => module.children ?? []);
for (const name of names.filter((one) => !isDocumented(one)))
  app.logger.error(`${name.getFriendlyFullName()} (${fileOf(name)}) is exported without a docstring`);

if (values.check !== true) await app.generateOutputs(project);
const problems = app.logger.errorCount + app.logger.warningCount;
console.log(`api: ${names.length} exported names, ${problems} problems`);
process.exitCode = problems === 0 && names.length > 0 ? 0 : 1;
