/** The CEL dialect of MutatingAdmissionPolicy. */
import { ExpressionCompiler } from "./expression.ts";

/** Strings, comments, a typed initializer's opening, a field name with its colon, a qualified name, or any other character. */
const tokens =
  /[rR](?:"[^"]*"|'[^']*')|"""[^]*?"""|'''[^]*?'''|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\/\/.*|(?:Object(?:\.\w+)*|JSONPatch)\s*\{|\w+\s*:|[\w.]+|\S/g;

/** Rewrites `Object.spec{a: 1}` and `JSONPatch{op: …}` to map literals, because the CEL library has no message types. */
function withMapLiterals(expression: string): string {
  const isInitializer: boolean[] = [];
  let previous = "";
  return expression.replaceAll(tokens, (token) => {
    if (token.startsWith("//")) return token;
    const startsField = isInitializer.at(-1) === true && (previous === "," || previous.endsWith("{"));
    // The name of an optional field follows its `?`.
    if (!startsField || token !== "?") previous = token;
    if (/[{[(]$/.test(token)) isInitializer.push(token.length > 1);
    else if (/^[}\])]$/.test(token)) isInitializer.pop();
    if (token.endsWith("{")) return "{";
    if (token === "jsonpatch.escapeKey") return "escapeJsonPatchKey";
    return startsField && token.endsWith(":")
      ? `"${token
          .slice(0, -1)
          .trim()
          .replace(/^__(\w+)__$/, "$1")}":`
      : token;
  });
}

/** Compiles the expressions of admission policies. */
export const policyCompiler: ExpressionCompiler = new ExpressionCompiler(
  ["object", "oldObject", "request", "params", "namespaceObject", "variables", "authorizer"],
  withMapLiterals,
);
