import type { Revision, StoredResource } from "@revoada/fabric";
import { writeJson, writeYaml } from "@revoada/format";
import { describe, expect, test } from "vitest";
import { documentPrinter, type ListPrinter, writePieces } from "../src/cli/list-printers.ts";

function configMaps(count: number) {
  return Array.from({ length: count }, (_, index) => ({
    apiVersion: "v1",
    data: { empty: "", script: "one\n\ntwo\n\n" },
    kind: "ConfigMap",
    metadata: { finalizers: [], name: `n${index}` },
  }));
}

async function piecesOf(printer: ListPrinter<string>, values: ReturnType<typeof configMaps>) {
  const resources = values.map((value): StoredResource => {
    const ref = { kind: value.kind, name: value.metadata.name };
    return { ref, revision: 1 as Revision, format: "json", body: Buffer.from(JSON.stringify(value)) };
  });
  const pieces: string[] = [];
  const rows = resources.map((resource) => printer.rowOf(resource));
  await writePieces({ write: (data) => void pieces.push(String(data)), flushed: async () => {} }, printer.print(rows));
  return pieces;
}

describe.each([
  ["JSON", documentPrinter("json"), (list: Parameters<typeof writeJson>[0]) => `${writeJson(list, 2)}\n`],
  ["YAML", documentPrinter("yaml"), writeYaml],
] as const)("a list in %s", (_, printer, writeWhole) => {
  test.each([0, 1, 2, 2_000])("of %i resources equals the document that is written at once", async (count) => {
    const items = configMaps(count);
    expect((await piecesOf(printer, items)).join("")).toBe(writeWhole({ apiVersion: "v1", items, kind: "List" }));
  });

  test("of many resources is written in pieces", async () => {
    const lengths = (await piecesOf(printer, configMaps(4_000))).map(({ length }) => length);
    expect(Math.max(...lengths)).toBeLessThan(lengths.reduce((sum, length) => sum + length) / 3);
  });
});
