/**
 * Bundles `page/` and prints its files as JSON: the text of each by its name. Packing stores that as `dist/page.json`.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { rolldown } from "rolldown";

const page = join(import.meta.dirname, "../page");
const bundle = await rolldown({
  input: join(page, "main.tsx"),
  platform: "browser",
  tsconfig: false,
  transform: { target: "es2023", jsx: { runtime: "automatic", importSource: "preact" } },
  resolve: { conditionNames: ["@revoada/source", "browser", "import", "default"] },
  onLog: (_level, log) => {
    throw new Error(log.message);
  },
});
const [script] = (await bundle.generate({ format: "esm", minify: true })).output;
await bundle.close();

const libraries = new Set(
  script.moduleIds.flatMap((id) => /^.*\/\.pnpm\/.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(id) ?? []),
);
const licenses = [...libraries].map(
  (folder) => `${folder.split("/node_modules/").at(-1)}\n\n${readFileSync(join(folder, "LICENSE"), "utf8")}`,
);
const copied = ["index.html", "style.css", "icon.svg"].map((name) => [name, readFileSync(join(page, name), "utf8")]);
process.stdout.write(
  JSON.stringify({ ...Object.fromEntries(copied), "main.js": script.code, "licenses.txt": licenses.join("\n\n") }),
);
