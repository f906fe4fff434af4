import { Budget, spend } from "@revoada/format";
import type { Spend } from "@revoada/format/internal/hcl";
import { regexHelpers } from "./helpers.ts";
import { MissingDependency } from "./lookups.ts";
import type { Branch, Operand, Pipeline, Statement, Templates } from "./parse.ts";
import { TemplateError } from "./scan.ts";
import {
  checkSize,
  entriesOf,
  isTrue,
  ownField,
  sizeOf,
  type TemplateFunction,
  type TemplateFunctions,
  textOf,
  Typed,
  underlying,
} from "./values.ts";

const maxSteps = 1_000_000;
const bytesPerStep = 32;
const maxCallDepth = 50;

interface Frame {
  readonly dot: unknown;
  /** A block copies the map and shares the cells, so `=` reaches outer variables and `:=` does not. */
  readonly variables: Map<string, { value: unknown }>;
  readonly output: string[];
}

type Jump = "break" | "continue" | undefined;

/** One rendering of a template, bounded in steps and output. */
export class Execution {
  readonly #templates: Templates;
  readonly #functions: TemplateFunctions;
  readonly #errorOnMissingKey: boolean;
  readonly #spend: Spend;
  #written = 0;
  #callDepth = 0;
  #line = 1;

  constructor(templates: Templates, functions: TemplateFunctions, errorOnMissingKey: boolean, shared?: Spend) {
    const own = new Budget(maxSteps, "the template");
    this.#spend = (steps) => {
      spend(10 * steps);
      own.spend(steps);
      shared?.(steps);
    };
    this.#templates = templates;
    this.#functions = {
      ...functions,
      ...regexHelpers(this.#spend),
      executeTemplate: (name, dot = null) => this.#render(textOf(name), dot),
    };
    this.#errorOnMissingKey = errorOnMissingKey;
  }

  defines(name: string): boolean {
    return Object.hasOwn(this.#functions, name);
  }

  run(): string {
    try {
      return this.#render("", undefined);
    } catch (error) {
      throw error instanceof MissingDependency ? error : new TemplateError(this.#line, (error as Error).message);
    }
  }

  #render(name: string, dot: unknown): string {
    const body = this.#templates.bodies.get(name);
    if (body === undefined) throw new Error(`template "${name}" not defined`);
    if (++this.#callDepth > maxCallDepth) throw new Error(`exceeded maximum template depth (${maxCallDepth})`);
    const frame: Frame = { dot, variables: new Map([["$", { value: dot }]]), output: [] };
    const jump = this.#block(body, frame);
    if (jump !== undefined) throw new Error(`{{${jump}}} outside {{range}}`);
    this.#callDepth--;
    return frame.output.join("");
  }

  #block(statements: readonly Statement[], frame: Frame): Jump {
    for (const statement of statements) {
      const jump = this.#statement(statement, frame);
      if (jump !== undefined) return jump;
    }
    return undefined;
  }

  #statement(statement: Statement, frame: Frame): Jump {
    this.#spend(1);
    switch (statement.kind) {
      case "break":
      case "continue":
        return statement.kind;
      case "text":
        return this.#write(statement.text, frame);
      case "template":
        return this.#write(this.#render(statement.name, this.#pipeline(statement.pipeline, frame)), frame);
      case "print": {
        const value = this.#pipeline(statement.pipeline, frame);
        return this.#write(statement.pipeline.variables.length > 0 ? "" : textOf(value ?? "<no value>"), frame);
      }
      default:
        return this.#branch(statement, this.#enter(frame, frame.dot));
    }
  }

  #branch({ kind, pipeline, body, otherwise }: Branch, frame: Frame): Jump {
    const value = this.#pipeline(pipeline, frame);
    if (!this.#isTrue(value)) return this.#block(otherwise, frame);
    if (kind !== "range") return this.#block(body, kind === "with" ? { ...frame, dot: value } : frame);
    const entries = entriesOf(value);
    this.#spend(entries.length);
    for (const [key, item] of entries) {
      const inner = this.#enter(frame, item);
      this.#spend(pipeline.variables.length / 8);
      assign(pipeline, pipeline.variables.length === 2 ? [key, item] : [item], inner);
      if (this.#block(body, inner) === "break") break;
    }
    return undefined;
  }

  #pipeline(pipeline: Pipeline, frame: Frame): unknown {
    this.#line = pipeline.line;
    this.#spend(pipeline.variables.length / 8);
    let piped: unknown[] = [];
    for (const [head, ...operands] of pipeline.commands) {
      // `and` and `or` stop at the first argument that decides the result.
      const stopsAt = head.kind === "function" && ["and", "or"].includes(head.name) ? head.name === "or" : undefined;
      const args: unknown[] = [];
      for (const operand of operands) {
        args.push(this.#operand(operand, [], frame));
        if (stopsAt !== undefined && this.#isTrue(args.at(-1)) === stopsAt) break;
      }
      piped = [this.#operand(head, [...args, ...piped], frame)];
    }
    assign(pipeline, piped, frame);
    return piped[0];
  }

  /** Evaluates an operand. `args` go to its last element, which must then be a function or a method. */
  #operand(operand: Operand, args: readonly unknown[], frame: Frame): unknown {
    this.#spend(1 + operand.fields.length);
    let value = this.#root(operand, frame);
    let name = "name" in operand ? operand.name : "value";
    for (const field of operand.fields) [value, name] = [this.#field(this.#call(name, value, []), field), field];
    return this.#call(name, value, args);
  }

  #root(operand: Operand, frame: Frame): unknown {
    switch (operand.kind) {
      case "constant":
        return operand.value;
      case "dot":
        return frame.dot;
      case "pipeline":
        return this.#pipeline(operand.pipeline, frame);
      case "variable":
        return cellOf(operand.name, frame).value;
      case "function":
        return this.#functions[operand.name];
    }
  }

  #field(target: unknown, name: string): unknown {
    if (target instanceof Typed)
      return ownField(target.members, name) ?? this.#field(target.value, name) ?? target.zero;
    if (typeof (target ?? {}) !== "object" || Array.isArray(target))
      throw new Error(`can't evaluate field ${name} in a value that is not a map`);
    const value = ownField(target, name);
    if (value === undefined && this.#errorOnMissingKey) throw new Error(`map has no entry for key "${name}"`);
    return value;
  }

  #call(name: string, callee: unknown, args: readonly unknown[]): unknown {
    if (typeof callee !== "function") {
      if (args.length > 0) throw new Error(`can't give argument to non-function ${name}`);
      return callee;
    }
    if (args.length < callee.length)
      throw new Error(`wrong number of args for ${name}: want ${callee.length} got ${args.length}`);
    this.#spend(sizeOf(args) / bytesPerStep);
    const result = (callee as TemplateFunction)(...args.map(underlying));
    this.#spend(sizeOf(result) / bytesPerStep);
    return result;
  }

  /** Testing a map lists its keys. */
  #isTrue(value: unknown): boolean {
    const plain = underlying(value);
    if (Array.isArray(plain)) return plain.length > 0;
    if (typeof plain === "object") this.#spend(Object.keys(plain ?? {}).length / 8);
    return isTrue(plain);
  }

  #enter(frame: Frame, dot: unknown): Frame {
    this.#spend(frame.variables.size / 8);
    return { ...frame, dot, variables: new Map(frame.variables) };
  }

  #write(text: string, frame: Frame): undefined {
    checkSize((this.#written += text.length));
    this.#spend(text.length / bytesPerStep);
    frame.output.push(text);
  }
}

function assign({ variables, declares }: Pipeline, values: readonly unknown[], frame: Frame): void {
  for (const [index, name] of variables.entries()) {
    if (declares) frame.variables.set(name, { value: values[index] });
    else cellOf(name, frame).value = values[index];
  }
}

function cellOf(name: string, frame: Frame): { value: unknown } {
  const cell = frame.variables.get(name);
  if (cell === undefined) throw new Error(`undefined variable "${name}"`);
  return cell;
}
