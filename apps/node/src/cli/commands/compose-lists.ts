/** The commands of `revoada compose` that list. */
import type { CommandSpec } from "../command.ts";
import { outputFlag } from "../output.ts";
import { clusterFlags, formatFlag, implied, leadingFlags, services } from "./compose-flags.ts";
import { otherFlags } from "./compose-refusals.ts";

export const composeListCommands: readonly CommandSpec[] = [
  {
    path: ["compose", "ps"],
    summary: "list the containers of an app, with their nodes and addresses",
    details: [
      "As in Compose, --quiet, --services and --format json list only containers that run or restart, unless you add --all or --status.",
    ],
    arguments: [services],
    leadingFlags,
    refusedFlags: otherFlags,
    flags: [
      { name: "all", short: "a", summary: "also the containers of run" },
      { name: "quiet", short: "q", summary: "only the names of the pods" },
      { name: "services", summary: "only the names of the services" },
      {
        name: "status",
        value: "STATE",
        summary: "only containers in this state; repeatable",
        choices: ["created", "running", "paused", "restarting", "removing", "exited", "dead"],
        repeatable: true,
      },
      { name: "filter", value: "status=STATE", summary: "the same as --status" },
      { name: "no-trunc", summary: "with whole digests" },
      implied("orphans"),
      formatFlag,
      outputFlag,
      ...leadingFlags,
    ],
    examples: [{ command: "revoada compose ps", meaning: "of the project in this directory" }],
    run: async (invocation) => (await import("../../compose/ps.ts")).ps(invocation),
  },
  {
    path: ["compose", "ls"],
    summary: "list the apps of the cluster that run; needs no files",
    leadingFlags,
    refusedFlags: otherFlags,
    flags: [
      { name: "all", short: "a", summary: "also those that are stopped or down" },
      { name: "quiet", short: "q", summary: "only the names" },
      { name: "filter", value: "name=TEXT", summary: "only those whose names contain this" },
      formatFlag,
      outputFlag,
      ...clusterFlags,
    ],
    examples: [{ command: "revoada compose ls --all", meaning: "all that have data or settings" }],
    run: async (invocation) => (await import("../../compose/ls.ts")).ls(invocation),
  },
];
