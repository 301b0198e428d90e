export default { build: { modulePreload: false, rolldownOptions: { output: { entryFileNames: 'page.js' } } } }
