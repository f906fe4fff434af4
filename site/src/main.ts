/** `pnpm docs:site` writes the site to `site/dist`, and fails if a link in it is broken. */
import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { build } from "vitepress";
import { sourceFiles } from "../../tools/workspace.ts";
import { apiPages } from "./api-pages.ts";
import { readApi } from "./api.ts";
import { brokenLinks } from "./links.ts";
import { collectPages } from "./manual.ts";
import { base, outputFolder, pagesFolder, siteFolder } from "./paths.ts";

const page = /^((packages(\/[^/]+)?|examples)\/[^/]+\/)?(README|docs\/.*)\.md$/;
const manual = collectPages(sourceFiles("", (path) => page.test(path)));
const api = await readApi();

rmSync(pagesFolder, { recursive: true, force: true });
for (const [file, contents] of [...manual, ...(await apiPages(api))]) {
  const path = join(pagesFolder, file);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, contents);
}
cpSync(join(siteFolder, "public"), join(pagesFolder, "public"), { recursive: true });

// VitePress empties the output folder, so it goes first.
await build(siteFolder);
await api.render();

const problems = brokenLinks(outputFolder, base);
for (const problem of problems) process.stderr.write(`site: ${problem}\n`);
if (problems.length === 0) process.stdout.write("site: wrote site/dist; no link is broken\n");
process.exitCode = problems.length === 0 ? 0 : 1;
