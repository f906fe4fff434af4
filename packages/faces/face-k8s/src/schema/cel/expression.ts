/** CEL with Kubernetes' extensions. */
import {
  type ASTNode,
  Environment,
  EvaluationError,
  ParseError,
  type ParseResult,
  TypeError as CheckError,
} from "@marcbachmann/cel-js";
import { Budget } from "@revoada/format";
import { addAuthorizer } from "./authorizer.ts";
import { addCollections } from "./collections.ts";
import { addConversions } from "./conversions.ts";
import { addCosts } from "./cost.ts";
import { addFormats } from "./formats.ts";
import { expandMacros, partsOf } from "./macros.ts";
import { addNetworks } from "./networks.ts";
import { addOptionals } from "./optionals.ts";
import { addQuantities } from "./quantities.ts";
import { addStrings } from "./strings.ts";
import { withPlainSyntax } from "./syntax.ts";
import { addUrls } from "./urls.ts";

/** An expression that was checked and can be evaluated. */
export interface Expression {
  readonly text: string;
  readonly ast: ASTNode;
  readonly variables: ReadonlySet<string>;
  /** Throws on evaluation errors, such as a missing key. */
  evaluate(values: Readonly<Record<string, unknown>>): unknown;
}

const maxCached = 2_000;

function namesIn(node: ASTNode, names: Set<string>): Set<string> {
  if (node.op === "id") names.add(node.args);
  for (const child of partsOf(node.args)) namesIn(child, names);
  return names;
}

const base = new Environment({ enableOptionalTypes: true, homogeneousAggregateLiterals: false });
addCollections(base);
addConversions(base);
addStrings(base);
addUrls(base);
addQuantities(base);
addNetworks(base);
addFormats(base);
addAuthorizer(base);
addOptionals(base);
addCosts(base);
base.registerFunction("escapeJsonPatchKey(string): string", (key: string) =>
  key.replaceAll("~", "~0").replaceAll("/", "~1"),
);

const locate = (part: string, text: string): number =>
  /^\w+$/.test(part) ? text.search(new RegExp(String.raw`(?<![\w.])${part}\b`)) : text.indexOf(part);

/** Formats a compile error like cel-go. */
function compileError(text: string, error: unknown): Error {
  if (!(error instanceof ParseError || error instanceof CheckError)) return new Error(String(error), { cause: error });
  const { range, node, summary } = error;
  // Maps a position in the expanded macro back to the source.
  const found = range === undefined ? "" : (node?.input ?? text).slice(range.start, range.end);
  const offset = Math.max(0, found === "" || node?.input === text ? (range?.start ?? 0) : locate(found, text));
  const before = text.slice(0, offset).split("\n");
  const column = before.at(-1)?.length ?? 0;
  const what = summary
    .replaceAll("_(", "(")
    .replace(/^Unknown variable: (.*)$/, "undeclared reference to '$1' (in container '')");
  const line = text.split("\n")[before.length - 1];
  const shown = `ERROR: <input>:${before.length}:${column + 1}: ${what}\n | ${line}\n | ${".".repeat(column)}^`;
  return new Error(shown, { cause: error });
}

/** A one-line evaluation error, such as `no such key: a`. */
export function describeFailure(error: unknown): string {
  if (error instanceof EvaluationError) return error.summary.charAt(0).toLowerCase() + error.summary.slice(1);
  return error instanceof Error ? (error.message.split("\n")[0] ?? "") : String(error);
}

/** Compiles and caches expressions over a set of variables. */
export class ExpressionCompiler {
  readonly #environment: Environment;
  readonly #compiled = new Map<string, Expression>();
  readonly #rewrite: (text: string) => string;

  /** `rewrite` translates syntax that the library lacks. */
  constructor(variables: readonly string[], rewrite: (text: string) => string = (text) => text) {
    this.#rewrite = rewrite;
    this.#environment = base.clone();
    for (const name of variables) this.#environment.registerVariable(name, "dyn");
  }

  /** Throws for syntax errors and undeclared references. */
  compile(text: string): Expression {
    const known = this.#compiled.get(text);
    if (known !== undefined) return known;
    const made = this.#make(withPlainSyntax(this.#rewrite(text)));
    if (this.#compiled.size >= maxCached) this.#compiled.clear();
    this.#compiled.set(text, made);
    return made;
  }

  #make(text: string): Expression {
    try {
      const { ast } = this.#environment.parse(text);
      const parsed = this.#environment.parse(expandMacros(ast));
      const checked = parsed.check();
      if (checked.error !== undefined) throw checked.error;
      return expressionOf(text, ast, parsed);
    } catch (error) {
      throw compileError(text, error);
    }
  }
}

function expressionOf(text: string, ast: ASTNode, parsed: ParseResult): Expression {
  return {
    text,
    ast,
    variables: namesIn(ast, new Set()),
    evaluate(values) {
      const budget = Budget.running ?? new Budget();
      budget.spend(20 + text.length / 4);
      return budget.run((): unknown => parsed(values));
    },
  };
}
