import type { Scope } from "../scope.ts";
import { markdownTable, words } from "../table.ts";

/** What was measured, the figure, and its aim. */
export type Row = readonly [string, string, string];

/** Runs measurements one after the other and renders their rows. */
export async function tableOf(
  scope: Scope,
  measurements: readonly ((scope: Scope) => Promise<Row[]>)[],
): Promise<string> {
  const rows: Row[] = [];
  for (const measurement of measurements) {
    for (const row of await measurement(scope)) {
      scope.say(`${row[0]}: ${row[1]}`);
      rows.push(row);
    }
  }
  return markdownTable(["measurement", "result", "aim"].map(words), rows);
}
