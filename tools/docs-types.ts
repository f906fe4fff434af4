/** `pnpm docs:check` type-checks the code in the README and the manual, against the built declarations: run `pnpm compile` before. */
import { codeBlocks, typeErrors } from "./docs/code-blocks.ts";
import { readSource, sourceFiles } from "./workspace.ts";

const pages = ["README.md", ...sourceFiles("docs", (path) => path.endsWith(".md"))];
const blocks = codeBlocks(new Map(pages.map((page) => [page, readSource(page)])));
const errors = typeErrors(blocks);
process.stdout.write(
  `${errors.length > 0 ? errors.join("\n") : `${blocks.size} blocks of code have no type errors`}\n`,
);
process.exitCode = errors.length > 0 ? 1 : 0;
