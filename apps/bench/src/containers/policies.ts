import { fileURLToPath } from "node:url";
import { Machine, whyNoContainers } from "@revoada/harness/machines";
import { TemporaryDirectory } from "../leftovers.ts";
import type { Scope } from "../scope.ts";
import { median } from "../statistics.ts";
import { markdownTable, milliseconds, ratioOfRounds, words } from "../table.ts";

/** The times of one round, in milliseconds. */
export type PolicyRound = Record<"load" | "first" | "change" | "stall" | "open" | "filtered", number>;

const driver = fileURLToPath(new URL("policy-rounds.ts", import.meta.url));

/** Measures what 500 policies for 5,000 pods cost one node, beside `nft` alone and a bridge without policies. */
export async function measure({ quick }: Scope): Promise<string> {
  const obstacle = whyNoContainers();
  if (obstacle !== undefined) return `Not measured: ${obstacle}.`;
  await using directory = new TemporaryDirectory("policies");
  await using machine = new Machine(directory.path);
  await machine.powerOn();
  const output = await machine.run(process.execPath, "--conditions=@revoada/source", driver, quick ? "2" : "7");
  const rounds = JSON.parse(output) as readonly PolicyRound[];
  const row = (title: string, key: keyof PolicyRound, baseline?: keyof PolicyRound): readonly string[] => [
    title,
    milliseconds(median(rounds.map((round) => round[key]))),
    ratioOfRounds(baseline && rounds.map((round) => round[key] / round[baseline])),
  ];
  return markdownTable(
    [words("on one node"), "median", "× baseline"],
    [
      row("baseline: `nft` loads the finished rules", "load"),
      row("derive and load all rules", "first", "load"),
      row("update them for one pod", "change", "load"),
      row("longest pause of the event loop in both", "stall"),
      row("baseline: 100 MB of TCP between two pods, without offloading", "open"),
      row("the same with both pods isolated", "filtered", "open"),
    ],
  );
}
