/** Names and types of the page come from the code. The meanings are written on the page, and kept. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { publishedPackages, readSource, root, sourceFiles } from "./workspace.ts";

const pagePath = "docs/metrics.md";
const call = /\b(count|gauge|observe|set)\(([^(),]*"revoada_[^(),]*)/g;
const types = new Map([
  ["count", "counter"],
  ["observe", "histogram"],
]);
/** The transport builds these names from its events. */
const composed = ["revoada_transport_connected_total", "revoada_transport_disconnected_total"];

function metricsOfCode(): ReadonlyMap<string, string> {
  const found = new Map(composed.map((name) => [name, "counter"]));
  const files = publishedPackages().flatMap(({ folder }) =>
    sourceFiles(`${folder}/src`, (path) => path.endsWith(".ts")),
  );
  for (const file of files)
    for (const [, method = "", names = ""] of readSource(file).matchAll(call))
      for (const [name] of names.matchAll(/revoada_\w+/g)) found.set(name, types.get(method) ?? "gauge");
  return found;
}

test("the page of metrics has each metric of the code, with its meaning", async () => {
  const written = readSource(pagePath);
  const rows = written.matchAll(/^\| `(revoada_\w+)(\{.*?\})?` \| \w+ \| (.*) \|$/gm);
  const described = new Map(Array.from(rows, ([, name, labels = "", meaning]) => [name, { labels, meaning }]));
  const metrics = metricsOfCode();
  const names = [...metrics.keys()].toSorted();
  const page = [
    written.slice(0, written.indexOf("| metric |")) + "| metric | type | meaning |",
    "|---|---|---|",
    ...names.map((name) => {
      const { labels = "", meaning = "" } = described.get(name) ?? {};
      return `| \`${name}${labels}\` | ${metrics.get(name)} | ${meaning} |`;
    }),
    "",
  ];
  await expect(page.join("\n")).toMatchFileSnapshot(join(root, pagePath));
  expect(names.filter((name) => !described.get(name)?.meaning)).toEqual([]);
});
