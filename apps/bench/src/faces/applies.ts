/** What other kinds of applies cost, beside the small JSON ConfigMaps of the `faces` suite. */
import { connectNode, type NodeClient } from "@revoada/node";
import { TemporaryDirectory } from "../leftovers.ts";
import { type LoadResult, runCallers } from "../load.ts";
import type { Scope } from "../scope.ts";
import { figure, markdownTable, ratio, ratioOfRounds } from "../table.ts";
import { type Program, takeTurns } from "../turns.ts";
import { Daemons } from "./daemons.ts";

type Face = NodeClient["face"];
type Body = Parameters<Face["apply"]>[0];

const baseline = "JSON";
const watched = "with a watch";

function json(kind: string, caller: number, value: string): Body {
  const metadata = { name: `caller-${caller}`, namespace: "default" };
  return { format: "json", body: Buffer.from(JSON.stringify({ apiVersion: "v1", kind, metadata, data: { value } })) };
}

function yaml(caller: number, value: string): Body {
  const metadata = `metadata:\n  name: caller-${caller}\n  namespace: default`;
  return {
    format: "yaml",
    body: Buffer.from(`apiVersion: v1\nkind: ConfigMap\n${metadata}\ndata:\n  value: ${value}\n`),
  };
}

const bodies: Readonly<Record<string, (caller: number, value: string) => Body>> = {
  [baseline]: (caller, value) => json("ConfigMap", caller, value),
  YAML: yaml,
  Secrets: (caller, value) => json("Secret", caller, value),
  "values of 8 KiB": (caller, value) => json("ConfigMap", caller, value.padStart(8_192, "x")),
  "values of 256 KiB": (caller, value) => json("ConfigMap", caller, value.padStart(262_144, "x")),
  "one resource for all callers": (_, value) => json("ConfigMap", 0, value),
  [watched]: (caller, value) => json("ConfigMap", caller, value),
};

/** Runs a load beside a watch, and counts the changes that have arrived when the load ends. */
async function besideWatch(
  face: Face,
  load: () => Promise<LoadResult>,
): Promise<LoadResult & { readonly events: number }> {
  const stop = new AbortController();
  let events = 0;
  const count = async (): Promise<void> => {
    for await (const { type } of face.watch({ kind: "ConfigMap" }, { signal: stop.signal }))
      if (type === "modified") events++;
  };
  const [, result] = await Promise.all([count(), load().finally(() => stop.abort())]);
  return { ...result, events };
}

/** The kinds of applies take turns on the leader of one cluster. */
export async function measure({ quick, say }: Scope): Promise<string> {
  await using directory = new TemporaryDirectory("applies");
  await using daemons = new Daemons(directory.path);
  await daemons.form();
  const { daemon: leader } = await daemons.fleet.leader();
  await using writer = await connectNode(leader.directory);
  await using watcher = await connectNode(leader.directory);
  const totals = { applies: 0, failed: 0, watched: 0, events: 0 };
  const programs = Object.entries(bodies).map(([name, bodyOf]): Program => ({
    name,
    members: () => daemons.members(),
    async load(options) {
      const load = async (): Promise<LoadResult> => {
        const result = await runCallers(options, ({ length }, caller) =>
          writer.face.apply(bodyOf(caller, String(++totals.applies).padStart(length, "x"))),
        );
        totals.failed += result.failed;
        return result;
      };
      if (name !== watched) return load();
      const result = await besideWatch(watcher.face, load);
      totals.watched += result.allOperations;
      totals.events += result.events;
      return result;
    },
  }));
  const load = { callers: 100, payloadBytes: 256, warmUpMs: 300, measureMs: quick ? 500 : 2_000 };
  const rounds = { rounds: quick ? 1 : 7, withinMs: 240_000, firstWarmUpMs: quick ? 500 : 4_000 };
  const [comparison] = await takeTurns(programs, [load], rounds, say);
  const rows = Object.entries(comparison?.standings ?? {}).map(([name, { perSecond, ratios, cpuRatios }]) => [
    name,
    figure(perSecond),
    ratio(ratios[baseline]),
    ratioOfRounds(cpuRatios?.[baseline]),
  ]);
  const notes = [
    `${figure(totals.failed)} of ${figure(totals.applies)} applies failed.`,
    `The watch received ${figure(totals.events)} of ${figure(totals.watched)} changes before its turns ended.`,
  ];
  return `${markdownTable([{ heading: "100 callers", words: true }, "applies/s", "to JSON", "CPU per apply, to JSON"], rows)}\n\n${notes.join(" ")}`;
}
