/** `worker.ts SIMULATOR [BUG]`: runs the seeds that the parent process sends. */
import { registerHooks } from "node:module";
import { plant } from "../consensus/mutations.ts";
import type { Patch } from "../planted-bug.ts";
import type { Run } from "./simulator.ts";
import { simulatorNamed } from "./simulators.ts";

/** Patches modules in memory as they are loaded. */
function patchOnLoad(root: string, patches: readonly Patch[]): void {
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      const matching = patches.filter(({ file }) => url === root + file);
      if (matching.length === 0 || loaded.source === undefined) return loaded;
      const text = typeof loaded.source === "string" ? loaded.source : new TextDecoder().decode(loaded.source);
      return { ...loaded, source: matching.reduce(plant, text) };
    },
  });
}

const [name = "", bugNumber] = process.argv.slice(2);
const simulator = simulatorNamed(name);
if (bugNumber !== undefined) {
  const bug = simulator.bugs.find(({ number }) => number === Number(bugNumber));
  if (bug === undefined) throw new Error(`simulator ${name} has no bug ${bugNumber}`);
  patchOnLoad(new URL(`../../../../${simulator.patchRoot ?? ""}`, import.meta.url).href, bug.patches);
}

const world = await simulator.load();
// Not before the bug is planted.
const { failingOnIgnoredDefects } = await import("../defects.ts");
process.on(
  "message",
  (run: Run) => void failingOnIgnoredDefects(() => world.run(run)).then((outcome) => process.send?.(outcome)),
);
process.send?.("ready");
