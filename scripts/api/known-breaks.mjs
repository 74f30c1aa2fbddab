/**
 * The list of accepted differences from the last release. The file is a series of groups: a line `since RELEASE...`,
 * lines that start with `#` and give the reason, and one indented line for each finding, as the check prints it.
 */
import { readFileSync } from 'node:fs';

/** @returns {{ release: string, finding: string, file: string, line: number }[]} */
export const acceptedIn = (file) => {
  const accepted = [];
  let group;
  readFileSync(file, 'utf8')
    .split(/\r?\n/)
    .forEach((text, i) => {
      if (text.startsWith('since ')) group = { releases: text.trim().split(/\s+/).slice(1), hasReason: false };
      else if (/^# ?\S/.test(text) && group !== undefined) group.hasReason = true;
      else if (text.trim() !== '' && !text.startsWith('#')) {
        if (!group?.hasReason)
          throw new Error(`${file}:${i + 1}: put "since RELEASE" and a "# reason" above this finding.`);
        accepted.push(...group.releases.map((release) => ({ release, finding: text.trim(), file, line: i + 1 })));
      }
    });
  return accepted;
};

/**
 * A message for each finding that is not listed, and for each listed one that no longer occurs: it could hide a later
 * change.
 * @param {ReadonlyMap<string, readonly string[]>} found the findings by release
 */
export const unaccepted = (found, accepted) => {
  const breaking = [...found].flatMap(([release, findings]) => {
    const known = new Set(accepted.filter((one) => one.release === release).map(({ finding }) => finding));
    const unknown = findings.filter((finding) => !known.has(finding));
    return unknown.length === 0 ? [] : [`Breaking changes since ${release}:\n  ${unknown.join('\n  ')}`];
  });
  const advice =
    breaking.length === 0 ? [] : ['Restore the old form, or list the change with its reason. See api/README.md.'];
  const stale = accepted
    .filter(({ release, finding }) => !found.get(release)?.includes(finding))
    .map(
      ({ release, finding, file, line }) =>
        `${file}:${line}: "${finding}" is no difference from ${release}. Delete the line.`,
    );
  return [...breaking, ...advice, ...stale];
};
