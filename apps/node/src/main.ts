#!/usr/bin/env node
/**
 * The `revoada` command line: the daemon and everything that talks to it.
 *
 * @packageDocumentation
 */
import { restartWithOneArena } from "./tuning/malloc-arenas.ts";

// npm only warns of an older one, which would fail at some later point.
if (Number.parseInt(process.versions.node, 10) < 26) {
  process.stderr.write(`revoada: needs Node 26 or newer, this is ${process.versions.node}\n`);
  process.exit(1);
}
if (process.argv[2] === "up") {
  // Before anything else is loaded, because a restart would load it again.
  restartWithOneArena();
  (await import("./tuning/v8-tuning.ts")).tuneV8();
}
const { withFastResolution } = await import("./tuning/module-resolution.ts");
// Loaded separately, because importing `cli/main.ts` also runs the command.
await withFastResolution(import.meta.url, () => import("./cli/run.ts"));
await import("./cli/main.ts");
