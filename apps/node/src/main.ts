#!/usr/bin/env node
/**
 * The `revoada` command line: the daemon and everything that talks to it.
 *
 * @packageDocumentation
 */
import { restartWithOneArena } from "./tuning/malloc-arenas.ts";

if (process.argv[2] === "up") {
  // Before anything else is loaded, because a restart would load it again.
  restartWithOneArena();
  (await import("./tuning/v8-tuning.ts")).tuneV8();
}
const { withFastResolution } = await import("./tuning/module-resolution.ts");
// Loaded separately, because importing `cli/main.ts` also runs the command.
await withFastResolution(import.meta.url, () => import("./cli/run.ts"));
await import("./cli/main.ts");
