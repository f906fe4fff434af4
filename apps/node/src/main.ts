#!/usr/bin/env node
/**
 * The `revoada` command line: the daemon and everything that talks to it.
 *
 * @packageDocumentation
 */
import { restartWithOneArena } from "./daemon/malloc-arenas.ts";

// Before anything else is loaded, because a restart would load it again.
if (process.argv[2] === "up") restartWithOneArena();
await import("./cli/main.ts");
