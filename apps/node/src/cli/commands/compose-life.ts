/** The commands that stop and start the services of a Compose project. */
import type { CommandSpec, FlagSpec } from "../command.ts";
import { implied, leadingFlags, services } from "./compose-flags.ts";
import { otherFlags } from "./compose-refusals.ts";
import { takeOverFlag } from "./take-over-flag.ts";

export const timeoutFlag: FlagSpec = {
  name: "timeout",
  short: "t",
  value: "SECONDS",
  summary: "how long a service may take to stop before it is killed (default: its stop_grace_period)",
};

/** Those of `up` that choose what it does with each service. */
export const selectionFlags: readonly FlagSpec[] = [
  { name: "no-deps", summary: "leave the dependencies of the named services alone" },
  { name: "always-recreate-deps", summary: "restart the dependencies of the named services too" },
  { name: "no-recreate", summary: "only start the services that exist, without their edits" },
  { name: "no-start", summary: "leave new and changed services stopped" },
  { name: "scale", value: "SERVICE=NUMBER", summary: "replicas until the next up; repeatable", repeatable: true },
  { name: "build", summary: "as in Compose, but refused if a service has build" },
  implied("no-build"),
  implied("quiet-pull"),
];

const waitFlags: readonly FlagSpec[] = [
  implied("wait"),
  { name: "wait-timeout", value: "DURATION", summary: "how long the services may take to start (default: 10m)" },
];

/** `revoada compose stop`, `start` and `restart`. */
export const composeLifeCommands: readonly CommandSpec[] = [
  {
    path: ["compose", "stop"],
    summary: "stop an app or some of its services; they stay stopped through a failover",
    arguments: [services],
    leadingFlags,
    refusedFlags: otherFlags,
    flags: [timeoutFlag, takeOverFlag, ...leadingFlags],
    examples: [{ command: "revoada compose stop -t 60 db", meaning: "with a minute to finish" }],
    run: async (invocation) => (await import("../../compose/life.ts")).stop(invocation),
  },
  {
    path: ["compose", "start"],
    summary: "start the services that are stopped or have ended, and wait until they run",
    arguments: [services],
    leadingFlags,
    refusedFlags: otherFlags,
    flags: [
      { name: "no-deps", summary: "do not start their dependencies" },
      ...waitFlags,
      takeOverFlag,
      ...leadingFlags,
    ],
    examples: [{ command: "revoada compose -p gitea start", meaning: "from any directory" }],
    run: async (invocation) => (await import("../../compose/life.ts")).start(invocation),
  },
  {
    path: ["compose", "restart"],
    summary: "restart services, and wait until they run; applies no edit",
    arguments: [services],
    leadingFlags,
    refusedFlags: otherFlags,
    flags: [
      timeoutFlag,
      { name: "no-deps", summary: "not the dependants that have restart: true" },
      ...waitFlags,
      takeOverFlag,
      ...leadingFlags,
    ],
    examples: [{ command: "revoada compose restart web", meaning: "one service" }],
    run: async (invocation) => (await import("../../compose/life.ts")).restart(invocation),
  },
];
