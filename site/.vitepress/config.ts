import { defineConfig, type MarkdownRenderer } from "vitepress";
import { sidebar } from "../src/navigation.ts";
import { base, outputFolder, pagesFolder } from "../src/paths.ts";

/** The anchors that GitHub makes, because the pages are read there too. */
function slugify(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}_\- ]/gu, "")
    .trim()
    .replaceAll(" ", "-");
}

function adaptMarkdown(markdown: MarkdownRenderer): void {
  // Vue would evaluate the templates that the manual quotes.
  for (const name of ["text", "code_inline"]) {
    const render = markdown.renderer.rules[name];
    if (render) markdown.renderer.rules[name] = (...input) => render(...input).replaceAll("{{", "&#123;&#123;");
  }
  // VitePress' router does not know TypeDoc's pages. It leaves a link with a target to the browser.
  markdown.core.ruler.push("api-links", ({ tokens }) => {
    for (const token of tokens.flatMap(({ children }) => children ?? []))
      if (token.attrGet("href")?.startsWith("../api/")) token.attrSet("target", "_self");
  });
}

/** History would crowd today's manual out of the results. */
const unsearched = /^(source\/|docs\/adr\/\d|CHANGELOG)|\.api\.md$/;

// oxlint-disable-next-line import/no-default-export -- VitePress reads the default export
export default defineConfig({
  title: "Revoada",
  description: "The manual and the API reference of Revoada.",
  base,
  srcDir: pagesFolder,
  outDir: outputFolder,
  cacheDir: ".tsbuild/cache",
  metaChunk: true,
  head: [["link", { rel: "icon", href: `${base}favicon.svg` }]],
  // src/links.ts checks them, with their anchors, once the API reference is there.
  ignoreDeadLinks: true,
  markdown: { html: false, linkify: false, attrs: { disable: true }, anchor: { slugify }, config: adaptMarkdown },
  // The search index is one large chunk, which is loaded on the first search.
  vite: { build: { chunkSizeWarningLimit: 4_000 } },
  themeConfig: {
    nav: [
      { text: "Manual", link: "/docs/", activeMatch: "^/docs/" },
      { text: "Interfaces", link: "/interfaces/", activeMatch: "^/interfaces/" },
      { text: "API reference", link: "/reference/" },
    ],
    sidebar: sidebar(),
    search: {
      provider: "local",
      options: {
        miniSearch: {
          // An error code or the name of a metric is one word.
          options: { tokenize: (text) => text.match(/[\p{L}\p{N}_]+/gu) ?? [] },
          searchOptions: { combineWith: "AND" },
        },
        _render: (text, page, markdown) => (unsearched.test(page.relativePath) ? "" : markdown.render(text, page)),
      },
    },
  },
});
