/**
 * `pnpm docs:check` type-checks the TypeScript in the README and the manual, against the built declarations: run `pnpm compile` before.
 *
 * Each block is a module. A comment `<!-- given: … -->` above a block declares what it takes from the text around it.
 */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "./run.ts";
import { readSource, root, sourceFiles } from "./workspace.ts";

const block = /(?:^<!-- given: ([^\n]*) -->\n+)?^```ts\n(.*?)^```$/dgms;
/** Below a package that depends on all others. */
const folder = "apps/node/.tsbuild/docs";

const configuration = {
  extends: join(root, "tsconfig.base.json"),
  compilerOptions: {
    noEmit: true,
    composite: false,
    declaration: false,
    declarationMap: false,
    isolatedDeclarations: false,
    customConditions: [],
    noUnusedLocals: false,
    noUnusedParameters: false,
  },
  include: ["*.ts"],
};

rmSync(join(root, folder), { recursive: true, force: true });
mkdirSync(join(root, folder), { recursive: true });
writeFileSync(join(root, folder, "tsconfig.json"), JSON.stringify(configuration));
// The example of a face imports its parts.
writeFileSync(join(root, folder, "parts.d.ts"), 'declare module "*.js";');
const pageOfFile = new Map<string, string>();
for (const page of ["README.md", ...sourceFiles("docs", (path) => path.endsWith(".md"))]) {
  const text = readSource(page);
  for (const { 1: given = "", 2: code = "", indices } of text.matchAll(block)) {
    const file = `block-${pageOfFile.size}.ts`;
    pageOfFile.set(file, page);
    // Keeps the line numbers of the page.
    const emptyLines = text.slice(0, indices?.[2]?.[0]).replaceAll(/[^\n]/g, "");
    writeFileSync(join(root, folder, file), given + emptyLines + code);
  }
}
const { status, output } = run("tsc", ["--project", ".", "--pretty", "false"], folder);
process.stdout.write(output.replaceAll(/block-\d+\.ts/g, (file) => pageOfFile.get(file) ?? file));
if (status === 0) process.stdout.write(`${pageOfFile.size} blocks of TypeScript have no type errors\n`);
process.exitCode = status;
