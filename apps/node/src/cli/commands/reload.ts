import type { ReloadReport } from "../../daemon/reload.ts";
import type { CommandSpec } from "../command.ts";
import { clientFlags, onNode, show } from "./common.ts";

function said(value: unknown): string {
  if (value === undefined) return "nothing";
  return typeof value === "string" ? value : JSON.stringify(value);
}

function renderReload({ changed, left }: ReloadReport): string {
  const lines = [
    ...changed.map(({ name, from, to }) => `${name}: ${said(from)} → ${said(to)}`),
    ...left.map(({ name, why }) => `${name} is left as it was: ${why}`),
  ];
  return lines.length === 0 ? "nothing changed\n" : `${lines.join("\n")}\n`;
}

/** `revoada reload`. */
export const reloadCommand: CommandSpec = {
  path: ["reload"],
  summary: "reload the daemon's settings and show what changed; same as SIGHUP",
  details: [
    "The daemon rereads its configuration file; flags and variables are kept. Log level, seeds, discovery and topology",
    "packages apply immediately, other settings after a restart. If any setting is invalid, none is applied.",
  ],
  flags: clientFlags,
  examples: [{ command: "revoada reload", meaning: "after revoada.yaml was edited" }],
  run: onNode(async (invocation, client) => {
    const report = await client.reload();
    show(invocation, report, () => renderReload(report));
  }),
};
