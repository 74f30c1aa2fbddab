/** Tunes the search, keeps the current page's entry in view, and closes the phone's menus after a choice. */

// With the default weight of titles, one word of a title outranks a page that answers the whole question.
const options = { excerptLength: 18, ranking: { metaWeights: { title: 1 } } };
const search = window.PagefindComponents.configureInstance('default', options);

const fillerWords = /^(a|an|can|do|does|how|i|is|my|the|to|what)$/i;

/**
 * Pagefind requires every word, so one word that the right page lacks would hide it. This adds up each page's scores
 * for the single words instead, and weighs the sum by the share of the words that the page has.
 */
const searchAnyWord = async (pagefind, term, searchOptions) => {
  const words = term.split(/\s+/).filter((word) => word !== '' && !fillerWords.test(word));
  if (words.length === 0 || term.includes('"')) return pagefind.search(term, searchOptions);
  const queries = [words.join(' '), ...words];
  const [whole, ...single] = await Promise.all(queries.map((query) => pagefind.search(query, searchOptions)));
  const matchesOfPages = Map.groupBy(
    single.flatMap(({ results }) => results).sort((a, b) => b.score - a.score),
    ({ id }) => id,
  );
  const results = [...matchesOfPages]
    .filter(([, matches]) => matches.length >= words.length / 2)
    .map(([id, matches]) => ({
      // The excerpt shows all words if the page has them, and otherwise the most telling one.
      ...(whole.results.find((result) => result.id === id) ?? matches[0]),
      score: (matches.reduce((sum, { score }) => sum + score, 0) * matches.length) / words.length,
    }))
    .sort((a, b) => b.score - a.score);
  return { ...whole, results, unfilteredResultCount: results.length };
};

// The search dialog has no public hook for its results, so this wraps the module that it loads.
let lenient;
Object.defineProperty(search, '__pagefind__', {
  get: () => lenient,
  set: (pagefind) => {
    lenient = pagefind && { ...pagefind, search: (term, more) => searchAnyWord(pagefind, term, more) };
  },
});

const sidebar = document.querySelector('.sidebar');

const showCurrentEntry = () => {
  const entry = sidebar.querySelector('details[open] [aria-current]');
  if (entry) sidebar.scrollTop = entry.offsetTop - sidebar.clientHeight / 2;
};

showCurrentEntry();
sidebar.addEventListener('toggle', showCurrentEntry);
for (const menu of document.querySelectorAll('nav[popover]'))
  menu.addEventListener('click', ({ target }) => target.closest('a') && menu.togglePopover(false));
