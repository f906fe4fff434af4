import type { PlainValue } from "@revoada/fabric";
import type { MethodReport } from "@revoada/host/internal/client";
import { serviceMethods } from "@revoada/host/internal/methods";
import { hint } from "@revoada/utils";
import type { NodeClient } from "../../client.ts";
import { CliValueError } from "../../errors.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { renderTable, renderValue } from "../output.ts";
import { clientFlags, onNode, outputOf, show } from "./common.ts";

/** `NAME=TEXT` gives a text, and `NAME:=JSON` any other value. */
function parametersOf(words: readonly string[]): PlainValue {
  const entries = words.map((word): [string, PlainValue] => {
    const [, name, sign, value = ""] = /^([^=]+?)(:?=)(.*)$/s.exec(word) ?? [];
    if (name === undefined) throw new CliValueError(`expected NAME=TEXT or NAME:=JSON, got ${JSON.stringify(word)}`);
    if (sign === "=") return [name, value];
    try {
      return [name, JSON.parse(value) as PlainValue];
    } catch {
      throw new CliValueError(`${name}: expected JSON after :=, got ${JSON.stringify(value)}`);
    }
  });
  return Object.fromEntries(entries);
}

function showMethods(invocation: Invocation, methods: readonly MethodReport[]): void {
  const rows = methods.map(({ name, summary }) => [name, summary]);
  show(invocation, methods, (paint) =>
    rows.length === 0 ? "no service of this node has a method\n" : renderTable(["METHOD", "SUMMARY"], rows, paint),
  );
}

function showAnswer(invocation: Invocation, answer: PlainValue): void {
  show(invocation, answer, () => {
    if (answer === null) return "";
    return typeof answer === "string" ? `${answer}\n` : renderValue(answer, "yaml");
  });
}

async function call(invocation: Invocation, { control }: NodeClient): Promise<void> {
  const { signal, stdout } = invocation.io;
  const [name, ...words] = invocation.arguments;
  const methods = await serviceMethods.call(control, undefined, { signal });
  if (name === undefined) return showMethods(invocation, methods);
  const method = methods.find((one) => one.name === name);
  if (method === undefined) {
    const names = methods.map((one) => one.name);
    throw new CliValueError(`no service has the method ${name}${hint(name, names)}; revoada call lists them`);
  }
  const parameters = parametersOf(words);
  if (!method.streams) return showAnswer(invocation, await control.call(name, parameters, { signal }));
  for await (const item of control.stream(name, parameters, { signal })) {
    const format = outputOf(invocation);
    if (format === "json") stdout.write(`${JSON.stringify(item)}\n`);
    else {
      // YAML documents need a separator.
      if (format === "yaml" || typeof item !== "string") stdout.write("---\n");
      showAnswer(invocation, item);
    }
  }
}

/** `revoada call`. */
export const callCommand: CommandSpec = {
  path: ["call"],
  summary: "call a method of a service of this node, or list the methods",
  details: ["A parameter is NAME=TEXT, or NAME:=JSON for a number, a switch or a list."],
  arguments: [
    { name: "METHOD", required: false },
    { name: "PARAMETER", required: false, repeatable: true },
  ],
  flags: clientFlags,
  examples: [
    { command: "revoada call", meaning: "lists the methods" },
    { command: "revoada call lamps.switch lamp=desk on:=true", meaning: "with a text and a switch" },
  ],
  run: onNode(call),
};
