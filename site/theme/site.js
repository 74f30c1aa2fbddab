/** Tunes the search, keeps the current page's entry in view, and closes the phone's menus after a choice. */

// With the default weight of titles, "backup" finds three primary-backup protocols before the operator's guide.
const options = { excerptLength: 18, ranking: { metaWeights: { title: 1 } } };
const search = window.PagefindComponents.configureInstance('default', options);

// Pagefind requires every word, so a question would find only the pages that happen to contain "how".
const fillerWords = /(?<=^|\s)(a|an|can|do|does|how|i|is|my|the|to|what)(?=\s|$)/gi;
const triggerSearch = search.triggerSearch.bind(search);
search.triggerSearch = (term) =>
  triggerSearch(term.includes('"') ? term : term.replace(fillerWords, '').replace(/\s+/g, ' ').trim() || term);

const sidebar = document.querySelector('.sidebar');

const showCurrentEntry = () => {
  const entry = sidebar.querySelector('details[open] [aria-current]');
  if (entry) sidebar.scrollTop = entry.offsetTop - sidebar.clientHeight / 2;
};

showCurrentEntry();
sidebar.addEventListener('toggle', showCurrentEntry);
for (const menu of document.querySelectorAll('nav[popover]'))
  menu.addEventListener('click', ({ target }) => target.closest('a') && menu.togglePopover(false));
