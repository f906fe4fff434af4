/** Turns the bundler's output into the text that the loader compiles. No line moves, so the line tables stay right. */

/** A module's top-level names that cannot be assigned again. */
const constantDeclaration = /^(?:(?:const|class|(?:async )?function\*?) ([\w$]+)|var ([\w$]+) = class\b)/gm;
const exportedGetter =
  /^Object\.defineProperty\(exports, "([\w$]+)", \{\n\tenumerable: true,\n\tget: function\(\) \{\n\t\treturn ([\w$]+);\n\t\}\n\}\);$/gm;
const builtinImport = /^let (node_\w+) = (require\("node:[\w/]+"\));$/gm;

/** The bundler exports everything through getters, which each call from another chunk would go through. Constants need none. */
function withPlainExports(code: string): string {
  const constants = new Set(Array.from(code.matchAll(constantDeclaration), ([, name, className]) => name ?? className));
  return code.replaceAll(exportedGetter, (all, name: string, local: string) =>
    constants.has(local) ? `exports.${name} = ${local};${"\n".repeat(all.split("\n").length - 1)}` : all,
  );
}

/** Loads a module of Node when it is first used. A command uses few of those that its chunks import. */
function withLazyBuiltins(code: string): string {
  let changed = code;
  for (const [declaration, name = "", load] of code.matchAll(builtinImport)) {
    // A default import uses the module as a whole, and a path in a string may look like a use.
    if (new RegExp(`(?<![\\w$])${name}(?![\\w$.])|["'\`/]${name}\\.`).test(code.replace(declaration, ""))) continue;
    const member = new RegExp(`(?<![\\w$]|[^.]\\.)${name}\\.`, "g");
    changed = changed.replace(declaration, `let ${name};`).replaceAll(member, () => `(${name} ??= ${load}).`);
  }
  return changed;
}

/** A function of what CommonJS gives a module, and of the loader's `ChunkHost`. */
export function chunkText(code: string): string {
  const body = withLazyBuiltins(withPlainExports(code.replace(/^#!.*/, "")));
  return `(function (exports, require, module, __filename, __dirname, __bundle) {${body}\n})`;
}
