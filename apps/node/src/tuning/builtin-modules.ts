/** An ES import also loads what a module's getters refer to. */
const imported = [
  "child_process",
  "crypto",
  "dns/promises",
  "fs/promises",
  "module",
  "net",
  "os",
  "timers/promises",
  "tls",
  "util",
  "worker_threads",
  "zlib",
];
/** Node and pino load these without their getters. Those of `http` would load undici. */
const required = ["assert", "cluster", "dns", "http", "tty"];

/**
 * Loads the built-in modules that every daemon uses. Call it before changing a V8 flag: Node then rejects its embedded code cache, compiles each
 * further module from source, and keeps a new cache for it in memory.
 */
export async function loadBuiltinModules(): Promise<void> {
  for (const name of required) process.getBuiltinModule(name);
  await Promise.all(imported.map((name) => import(`node:${name}`)));
}
