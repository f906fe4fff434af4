/** What other kinds of applies cost, beside the small JSON ConfigMaps of the `faces` suite. */
import { setMaxListeners } from "node:events";
import type { Revision } from "@revoada/fabric";
import { connectNode, type NodeClient } from "@revoada/node";
import { TemporaryDirectory } from "../leftovers.ts";
import { type LoadResult, runCallers } from "../load.ts";
import type { Scope } from "../scope.ts";
import { figure, markdownTable, ratio, ratioOfRounds, words } from "../table.ts";
import { type Program, takeTurns } from "../turns.ts";
import { Daemons } from "./daemons.ts";
import { followerOf } from "./recovery.ts";

type Face = NodeClient["face"];
type Body = Parameters<Face["apply"]>[0];

const baseline = "JSON";
const watched = "with a watch";
const allWatched = "in 1,000 namespaces with a watch each";
const forwarded = "through a follower";
const namespaces = Array.from({ length: 1_000 }, (_, index) => `team-${index}`);
const watchesPerConnection = 250;

function json(kind: string, caller: number, value: string, namespace = "default"): Body {
  const metadata = { name: `caller-${caller}`, namespace };
  return { format: "json", body: Buffer.from(JSON.stringify({ apiVersion: "v1", kind, metadata, data: { value } })) };
}

function yaml(caller: number, value: string): Body {
  const metadata = `metadata:\n  name: caller-${caller}\n  namespace: default`;
  return {
    format: "yaml",
    body: Buffer.from(`apiVersion: v1\nkind: ConfigMap\n${metadata}\ndata:\n  value: ${value}\n`),
  };
}

/** Each caller has ten namespaces of its own. */
function scattered(caller: number, value: string): Body {
  return json("ConfigMap", 0, value, namespaces[10 * caller + Math.floor(10 * Math.random())]);
}

const bodies: Readonly<Record<string, (caller: number, value: string) => Body>> = {
  [baseline]: (caller, value) => json("ConfigMap", caller, value),
  YAML: yaml,
  Secrets: (caller, value) => json("Secret", caller, value),
  "values of 8 KiB": (caller, value) => json("ConfigMap", caller, value.padStart(8_192, "x")),
  "values of 256 KiB": (caller, value) => json("ConfigMap", caller, value.padStart(262_144, "x")),
  "one resource for all callers": (_, value) => json("ConfigMap", 0, value),
  [forwarded]: (caller, value) => json("ConfigMap", caller, value),
  [watched]: (caller, value) => json("ConfigMap", caller, value),
  "in 1,000 namespaces": scattered,
  [allWatched]: scattered,
};

/** The namespaces that are watched during a turn, each by a watch of its own. */
const watches: Readonly<Record<string, readonly string[]>> = { [watched]: ["default"], [allWatched]: namespaces };

/** Runs a load beside watches, and counts the changes that have arrived when the load ends. */
async function besideWatches(
  directory: string,
  watchedNamespaces: readonly string[],
  load: () => Promise<LoadResult>,
): Promise<LoadResult & { readonly events: number }> {
  await using stack = new AsyncDisposableStack();
  const stop = new AbortController();
  const { signal } = stop;
  setMaxListeners(0, signal);
  let events = 0;
  const counting: Promise<void>[] = [];
  for (let first = 0; first < watchedNamespaces.length; first += watchesPerConnection) {
    const { face } = stack.use(await connectNode(directory));
    const fromRevision = ((await face.list({}, { limit: 1 })).revision + 1) as Revision;
    const count = async (namespace: string): Promise<void> => {
      for await (const _ of face.watch({ kind: "ConfigMap", namespace }, { fromRevision, signal })) events++;
    };
    counting.push(...watchedNamespaces.slice(first, first + watchesPerConnection).map(count));
  }
  const [result] = await Promise.all([load().finally(() => stop.abort()), ...counting]);
  return { ...result, events };
}

/** The kinds of applies take turns in one cluster. */
export async function measure({ quick, say }: Scope): Promise<string> {
  await using directory = new TemporaryDirectory("applies");
  await using daemons = new Daemons(directory.path);
  await daemons.form();
  const { daemon: leader } = await daemons.fleet.leader();
  await using writer = await connectNode(leader.directory);
  await using follower = await connectNode((await followerOf(daemons.fleet)).directory);
  const totals = { applies: 0, failed: 0, watched: 0, events: 0 };
  const programs = Object.entries(bodies).map(([name, bodyOf]): Program => ({
    name,
    members: () => daemons.members(),
    async load(options) {
      const { face } = name === forwarded ? follower : writer;
      const load = async (): Promise<LoadResult> => {
        const result = await runCallers(options, ({ length }, caller) =>
          face.apply(bodyOf(caller, String(++totals.applies).padStart(length, "x"))),
        );
        totals.failed += result.failed;
        return result;
      };
      if (watches[name] === undefined) return load();
      const result = await besideWatches(leader.directory, watches[name], load);
      totals.watched += result.allOperations;
      totals.events += result.events;
      return result;
    },
  }));
  const load = { callers: 100, payloadBytes: 256, warmUpMs: 300, measureMs: quick ? 500 : 2_000 };
  const rounds = { rounds: quick ? 1 : 7, withinMs: 360_000, firstWarmUpMs: quick ? 500 : 4_000 };
  const [comparison] = await takeTurns(programs, [load], rounds, say);
  const rows = Object.entries(comparison?.standings ?? {}).map(([name, { perSecond, ratios, cpuRatios }]) => [
    name,
    figure(perSecond),
    ratio(ratios[baseline]),
    ratioOfRounds(cpuRatios?.[baseline]),
  ]);
  const notes = [
    `${figure(totals.failed)} of ${figure(totals.applies)} applies failed.`,
    `The watches received ${figure(totals.events)} of ${figure(totals.watched)} changes before their turns ended.`,
  ];
  return `${markdownTable([words("100 callers"), "applies/s", "to JSON", "CPU per apply, to JSON"], rows)}\n\n${notes.join(" ")}`;
}
