/** Syntax highlighting for code blocks and source files. */
import hljs from 'highlight.js';

hljs.registerLanguage('tla', () => ({
  keywords:
    'ASSUME CASE CHOOSE CONSTANT CONSTANTS DOMAIN ELSE ENABLED EXCEPT EXTENDS IF IN INSTANCE LET LOCAL MODULE OTHER ' +
    'RECURSIVE SUBSET THEN THEOREM UNCHANGED UNION VARIABLE VARIABLES WITH',
  // `(* *)` is not marked as a comment, because it encloses the whole of a PlusCal algorithm.
  contains: [hljs.COMMENT(/\\\*/, /$/), { scope: 'string', match: /"(?:[^"\\\n]|\\.)*"/ }],
}));

/** Returns HTML. `language` is a name or a file extension; an unknown one gives plain text. */
export const highlight = (code: string, language: string): string =>
  hljs.highlight(code, { language: hljs.getLanguage(language) ? language : 'text', ignoreIllegals: true }).value;
