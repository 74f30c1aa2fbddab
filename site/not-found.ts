/** The page for an unknown address. It can appear at any depth, so it loads no file, and its link is not relative. */
export const notFoundPage = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Page not found | Ironkeel</title>
<link rel="icon" href="data:,">
<style>main { max-width: 36rem; margin: 15vh auto; padding: 0 1.25rem; font: 1rem/1.6 system-ui, sans-serif; }</style>
</head>
<body>
<main>
<h1>Page not found</h1>
<p>The manual has no page at this address. <a href="/docs/index.html">Open the index</a>, which lists all pages and has a search.</p>
</main>
</body>
</html>
`;
