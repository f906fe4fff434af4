import type { CommandSpec } from "../command.ts";
import { leadingFlags, services } from "./compose-flags.ts";
import { storeLoginFlag } from "./compose-login-flag.ts";
import { otherFlags } from "./compose-refusals.ts";
import { takeOverFlag } from "./take-over-flag.ts";

export const composePullCommand: CommandSpec = {
  path: ["compose", "pull"],
  summary: "pull the images of an app; the next up updates the services whose tags have moved",
  arguments: [services],
  leadingFlags,
  refusedFlags: otherFlags,
  flags: [
    { name: "include-deps", summary: "also pull the dependencies of the named services" },
    { name: "ignore-pull-failures", summary: "pull what can be pulled, and warn of the rest" },
    { name: "ignore-buildable", summary: "leave out the services that have build" },
    {
      name: "policy",
      value: "POLICY",
      summary: "missing: only images that the node lacks",
      choices: ["missing", "always"],
    },
    storeLoginFlag,
    { name: "quiet", short: "q", summary: "print no progress" },
    takeOverFlag,
    ...leadingFlags,
  ],
  examples: [{ command: "revoada compose pull && revoada compose up -d", meaning: "update to the newest images" }],
  run: async (invocation) => (await import("../../compose/pull.ts")).pull(invocation),
};
