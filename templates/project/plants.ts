/** Injected bugs, each with the check that must catch it. Run them with `npx ironkeel plants ./system.ts`. */
import type { Plant } from 'ironkeel/checks';

const hunt = { runs: 20, steps: 500 };

export const plants: readonly Plant[] = [
  {
    id: 'host',
    title: 'two clients get the same ticket',
    seenIn: 'README.md, "A bug in the host"',
    planted: 'host',
    // RC is the judge's refinement check, and INV the invariants. Ironkeel's docs/violations.md lists the others.
    checks: ['RC'],
    patches: [
      {
        file: 'host.ts',
        find: "this.highest++;\n io.touch('highest');",
        replace: '',
      },
    ],
    hunt,
  },
  {
    id: 'both',
    title: 'only the first node updates its highest ticket',
    seenIn: 'README.md, "A bug in both"',
    planted: 'protocol and host',
    checks: ['INV'],
    patches: [
      { file: 'protocol.ts', find: 'highest: Math.max(s.highest, message.number)', replace: 'highest: s.highest' },
      { file: 'host.ts', find: 'message.number > this.highest', replace: 'message.number < 0' },
    ],
    hunt,
  },
];
