/** Tunes the search, keeps the current page's entry in view, and closes the phone's menu after a choice. */

// With the default weight of titles, "backup" finds three primary-backup protocols before the operator's guide.
window.PagefindComponents.configureInstance('default', { excerptLength: 18, ranking: { metaWeights: { title: 1 } } });

const sidebar = document.querySelector('.sidebar');

const showCurrentEntry = () => {
  const entry = sidebar.querySelector('details[open] [aria-current]');
  if (entry) sidebar.scrollTop = entry.offsetTop - sidebar.clientHeight / 2;
};

showCurrentEntry();
sidebar.addEventListener('toggle', showCurrentEntry);
sidebar.addEventListener('click', ({ target }) => target.closest('a') && sidebar.togglePopover(false));
