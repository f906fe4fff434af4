/** Rewrites CEL syntax that the library cannot parse into expressions that it can. `expandMacros` gives them their meaning. */
import type { ASTNode } from "@marcbachmann/cel-js";

/** Strings, comments, quoted and plain names, or any other character. */
const tokens =
  /[bB]?[rR](?:"""[^]*?"""|'''[^]*?'''|"[^"]*"|'[^']*')|"""[^]*?"""|'''[^]*?'''|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\/\/.*|`[\w./ -]+`|\w+|\S/g;

const optionalMark = "optional_entry_";
const quotedMark = "quoted_name_";

/** The `?` of an optional entry becomes a conditional, which extends over the whole entry. A field name in backquotes becomes a plain one. */
export function withPlainSyntax(expression: string): string {
  if (!/[?`]/.test(expression)) return expression;
  let beforePrevious = "";
  let previous = "";
  return expression.replaceAll(tokens, (token) => {
    if (token.startsWith("//")) return token;
    const isIndex = previous === "[" && beforePrevious !== "in" && /[\w)\]}"'`]$/.test(beforePrevious);
    const startsEntry = !isIndex && ["[", "{", ","].includes(previous);
    const isField = previous === "." || (previous === "?" && beforePrevious === ".");
    [beforePrevious, previous] = [previous, token];
    if (token === "?" && startsEntry) return `${optionalMark} ? ${optionalMark} : `;
    const isQuoted = isField && token.length > 2 && token.startsWith("`");
    return isQuoted ? `${quotedMark}${Buffer.from(token.slice(1, -1)).toString("hex")}` : token;
  });
}

/** The expression of an optional entry of a list, or the key of one of a map; undefined for other nodes. */
export function optionalEntry(node: ASTNode): ASTNode | undefined {
  return node.op === "?:" && node.args[0].op === "id" && node.args[0].args === optionalMark ? node.args[2] : undefined;
}

/** The name of a selected field, as it was written. */
export function fieldName(name: string): string {
  return name.startsWith(quotedMark) ? Buffer.from(name.slice(quotedMark.length), "hex").toString() : name;
}
