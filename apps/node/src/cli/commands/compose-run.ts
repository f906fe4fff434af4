/** The commands of `revoada compose` that work inside containers. */
import type { CommandSpec, FlagSpec } from "../command.ts";
import { dataFlags } from "./compose-data.ts";
import { atFlag, implied, leadingFlags, settingFlags } from "./compose-flags.ts";
import { storeLoginFlag } from "./compose-login-flag.ts";
import { otherFlagsOfCopy, otherFlagsOfExec, otherFlagsOfRun } from "./compose-refusals.ts";
import { takeOverFlag } from "./take-over-flag.ts";

const processFlags: readonly FlagSpec[] = [
  { name: "detach", short: "d", summary: "run in the background" },
  { name: "no-tty", short: "T", summary: "allocate no terminal" },
  { name: "user", short: "u", value: "USER[:GROUP]", summary: "run as this user" },
  { name: "workdir", short: "w", value: "DIR", summary: "run in this directory" },
  { name: "env", short: "e", value: "NAME=VALUE", summary: "set a variable; repeatable", repeatable: true },
  implied("interactive", "i"),
  { name: "tty", short: "t", summary: "as in Compose; terminals are detected automatically" },
];

export const composeRunCommands: readonly CommandSpec[] = [
  {
    path: ["compose", "exec"],
    summary: "run a command in a service's container and exit with its status",
    details: ["Flags go before the service."],
    arguments: [
      { name: "SERVICE", required: true },
      { name: "COMMAND", required: true, repeatable: true },
    ],
    hasTrailingCommand: true,
    leadingFlags,
    refusedFlags: otherFlagsOfExec,
    flags: [
      ...processFlags,
      { name: "index", value: "NUMBER", summary: "which of several replicas (default: 1)" },
      ...leadingFlags,
    ],
    examples: [
      { command: "revoada compose exec -u www-data web sh", meaning: "a shell" },
      { command: "revoada compose exec -T db psql -U gitea < dump.sql", meaning: "with input" },
    ],
    run: async (invocation) => (await import("../../compose/exec.ts")).exec(invocation),
  },
  {
    path: ["compose", "run"],
    summary: "run a new container of a service once, and exit with its status",
    details: [
      "Flags go before the service. It starts the service's dependencies, and works whether or not the app is up.",
      "Like up, it imports data, and keeps the settings from --host to --volume.",
    ],
    arguments: [
      { name: "SERVICE", required: true },
      { name: "COMMAND", required: false, repeatable: true },
    ],
    hasTrailingCommand: true,
    leadingFlags,
    refusedFlags: otherFlagsOfRun,
    flags: [
      { name: "rm", summary: "remove the container when it has ended" },
      ...processFlags,
      { name: "entrypoint", value: "COMMAND", summary: "in place of the image's; may be empty", mayBeEmpty: true },
      storeLoginFlag,
      { name: "no-deps", summary: "start no dependencies" },
      { name: "name", value: "NAME", summary: "the name of its pod" },
      {
        name: "env-from-file",
        value: "FILE",
        summary: "set variables; repeatable",
        completes: "file",
        repeatable: true,
      },
      { name: "label", short: "l", value: "NAME=VALUE", summary: "annotate its pod; repeatable", repeatable: true },
      { name: "cap-add", value: "NAME", summary: "add a capability; repeatable", repeatable: true },
      { name: "cap-drop", value: "NAME", summary: "drop a capability; repeatable", repeatable: true },
      {
        name: "pull",
        value: "POLICY",
        summary: "always: first pull tags that have moved",
        choices: ["missing", "always"],
      },
      { name: "quiet", short: "q", summary: "print no progress" },
      { name: "quiet-pull", summary: "the same" },
      { name: "remove-orphans", summary: "remove the services that have left the file" },
      ...settingFlags.map((flag) => (flag.name === "volume" ? { ...flag, short: "v" } : flag)),
      ...dataFlags.filter(({ name }) => name !== "renew-anon-volumes"),
      // After run, Compose's -p publishes a port.
      takeOverFlag,
      ...leadingFlags.map(({ short, ...flag }) => (short === undefined || short === "p" ? flag : { ...flag, short })),
    ],
    examples: [
      { command: "revoada compose run --rm web bundle exec rake db:migrate", meaning: "also before the first up" },
      {
        command: "revoada compose run --rm --no-deps --entrypoint sh web",
        meaning: "a shell beside a service that crashes",
      },
    ],
    run: async (invocation) => (await import("../../compose/run.ts")).run(invocation),
  },
  {
    path: ["compose", "cp"],
    summary: "copy files between this machine and a service",
    details: [
      "One side is SERVICE:PATH. The other is a local path, or - for a tar archive on standard input or output.",
      "A path on a volume can also be copied while the service does not run.",
    ],
    arguments: [
      { name: "SOURCE", required: true, completes: "file" },
      { name: "DESTINATION", required: true, completes: "file" },
    ],
    leadingFlags,
    refusedFlags: otherFlagsOfCopy,
    flags: [
      atFlag,
      { name: "archive", short: "a", summary: "keep owners and modes in all cases" },
      { name: "follow-link", short: "L", summary: "if the source is a link, copy what it leads to" },
      { name: "index", value: "NUMBER", summary: "which of several replicas (default: to all, from the first)" },
      takeOverFlag,
      ...leadingFlags,
    ],
    examples: [
      { command: "revoada compose cp web:/config/app.ini .", meaning: "fetch a file" },
      { command: "revoada compose cp --at 2h web:/data/notes.txt .", meaning: "as it was two hours ago" },
      { command: "revoada compose cp ./themes/. web:/data/themes", meaning: "send what is in a directory" },
    ],
    run: async (invocation) => (await import("../../compose/cp.ts")).cp(invocation),
  },
];
