/** Type-checks the code of pages against the built declarations of the packages. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { run } from "../run.ts";
import { root, workspacePackages } from "../workspace.ts";

/** Texts by their paths in the repository. */
export type Files = ReadonlyMap<string, string>;

const block = /(?:^<!-- given: ([^\n]*) -->\n+)?^```(ts|js)\n(.*?)^```$/dgms;
const importStatement = /^import [^;]*;$/gm;
/** Where the libraries that the docs use can be found. */
const scratch = join(root, "apps/node/.tsbuild");

const configuration = (customConditions: readonly string[]): object => ({
  extends: join(root, "tsconfig.base.json"),
  compilerOptions: {
    noEmit: true,
    composite: false,
    declaration: false,
    declarationMap: false,
    isolatedDeclarations: false,
    customConditions,
    noUnusedLocals: false,
    noUnusedParameters: false,
  },
  include: ["**/*.ts"],
});

/**
 * Returns each block of the pages as a module, with the line numbers of its page. A comment `<!-- given: … -->` above a block declares what it takes from
 * the text around it. JavaScript has no types to check, so only its imports are kept.
 */
export function codeBlocks(pages: Files): Files {
  const modules = new Map<string, string>();
  for (const [page, text] of pages) {
    for (const { 1: given = "", 2: language, 3: code = "", indices } of text.matchAll(block)) {
      const emptyLines = text.slice(0, indices?.[3]?.[0]).replaceAll(/[^\n]/g, "");
      const checked = language === "ts" ? code : (code.match(importStatement) ?? []).join("\n");
      modules.set(`${page}.block-${modules.size}.ts`, given + emptyLines + checked);
    }
  }
  return modules;
}

/** Returns the compiler's errors. The modules may import each other, and any package of the workspace under the export `conditions`. */
export function typeErrors(modules: Files, conditions: readonly string[] = []): readonly string[] {
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, "docs-"));
  const place = (path: string): string => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    return join(folder, path);
  };
  try {
    for (const one of workspacePackages())
      symlinkSync(join(root, one.folder), place(`node_modules/${one.manifest.name}`));
    writeFileSync(place("package.json"), JSON.stringify({ type: "module" }));
    writeFileSync(place("tsconfig.json"), JSON.stringify(configuration(conditions)));
    // The example of a face imports its parts.
    writeFileSync(place("parts.d.ts"), 'declare module "*.js";');
    for (const [path, text] of modules) writeFileSync(place(path), text);
    const { status, output } = run("tsc", ["--project", ".", "--pretty", "false"], folder);
    // The further lines of an error are indented.
    return status === 0
      ? []
      : output
          .replaceAll(/\.block-\d+\.ts/g, "")
          .trimEnd()
          .split(/\n(?=\S)/);
  } finally {
    rmSync(folder, { recursive: true });
  }
}
