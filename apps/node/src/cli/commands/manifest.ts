import { dataDirectoryFlag } from "../../config/settings.ts";
import { CliValueError } from "../../errors.ts";
import { readBundled } from "../../manifests/bundled.ts";
import type { CommandSpec } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { withNode } from "./common.ts";

/** `revoada manifest`. */
export const manifestCommand: CommandSpec = {
  path: ["manifest"],
  summary: "print a manifest that comes with revoada, or update Traefik",
  details: [
    "patroni: PostgreSQL on three machines, with synchronous replication. It needs the Kubernetes API, a Secret, and packages on the machines.",
    "traefik: an ingress controller for HTTP and HTTPS behind a LoadBalancer Service. It needs the Kubernetes API.",
  ],
  arguments: [{ name: "NAME", required: true, choices: ["patroni", "traefik"] }],
  flags: [
    {
      name: "update",
      summary:
        "give the installed Traefik this release's version and what logins need, and keep all its settings; run it on a master",
    },
    dataDirectoryFlag,
  ],
  examples: [
    { command: "revoada manifest traefik | kubectl apply -f -", meaning: "install Traefik" },
    { command: "revoada manifest traefik --update", meaning: "update it after an upgrade of Revoada" },
  ],
  run: async (invocation) => {
    const { stdout, signal } = invocation.io;
    const [name = ""] = invocation.arguments;
    if (!invocation.has("update")) {
      stdout.write(await readBundled(name));
      return exitCodes.ok;
    }
    if (name !== "traefik") throw new CliValueError(`${name} has no image to update: it runs the machines' packages`);
    const { updateTraefik } = await import("../../manifests/update-traefik.ts");
    stdout.write(`${await withNode(invocation, (node) => updateTraefik(node, signal))}\n`);
    return exitCodes.ok;
  },
};
