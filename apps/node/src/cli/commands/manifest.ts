import { readFile } from "node:fs/promises";
import type { CommandSpec } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";

/** `revoada manifest`. */
export const manifestCommand: CommandSpec = {
  path: ["manifest"],
  summary: "print a manifest that comes with revoada; needs no daemon",
  details: [
    "patroni: PostgreSQL on three machines, with synchronous replication. It needs the Kubernetes API, a Secret, and packages on the machines.",
    "traefik: an ingress controller for HTTP and HTTPS behind a LoadBalancer Service. It needs the Kubernetes API.",
  ],
  arguments: [{ name: "NAME", required: true, choices: ["patroni", "traefik"] }],
  flags: [],
  examples: [{ command: "revoada manifest traefik | kubectl apply -f -", meaning: "install or update Traefik" }],
  run: async (invocation) => {
    // The package ships `src` beside `dist`.
    const file = new URL(`../../../src/manifests/${invocation.arguments[0]}.yaml`, import.meta.url);
    invocation.io.stdout.write(await readFile(file, "utf8"));
    return exitCodes.ok;
  },
};
