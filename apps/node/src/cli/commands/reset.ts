import type { ResetEntry, ResetReport } from "../../offline/reset.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { confirmLoss, hasConsent, yesFlag } from "../losses.ts";
import { clientFlags, stoppedDirectoryOf, durationFlag, show } from "./common.ts";

const defaultGraceMs = 30_000;

async function reset(invocation: Invocation): Promise<void> {
  const directory = stoppedDirectoryOf(invocation);
  const graceMs = durationFlag(invocation, "grace-period") ?? defaultGraceMs;
  // Imported lazily to keep other commands fast.
  const { resetNode } = await import("../../offline/reset.ts");
  const options = {
    dryRun: invocation.has("dry-run"),
    deleteVolumes: invocation.has("delete-volumes"),
    keepContent: invocation.has("keep-content"),
    force: invocation.has("force"),
    graceMs,
  };
  if (!options.dryRun && !hasConsent(invocation)) {
    const { removed } = await resetNode(directory, { ...options, dryRun: true });
    const losses = await (await import("../../offline/stopped-losses.ts")).lostByReset(directory, removed);
    await confirmLoss(invocation, { heading: "this deletes", losses }, "Reset anyway?");
  }
  const report = await resetNode(directory, options);
  show(invocation, report, () => `${sentences(report, directory).join("\n")}\n`);
}

function section(title: string, entries: readonly ResetEntry[]): readonly string[] {
  if (entries.length === 0) return [`${title} nothing`];
  const width = Math.max(...entries.map(({ path }) => path.length));
  return [`${title}:`, ...entries.map(({ path, holds }) => `  ${path.padEnd(width)}  ${holds}`)];
}

function sentences({ done, name, pods, removed, kept, problems }: ResetReport, directory: string): readonly string[] {
  const programs = `the programs of ${pods} ${pods === 1 ? "pod" : "pods"}`;
  const next =
    name === undefined
      ? "claims find kept volumes if the node joins with the --name that it had"
      : `it joins as ${name}, so that claims find their volumes, unless --name says otherwise`;
  return [
    ...(pods === 0 || problems.length > 0 ? [] : [`${done ? "stopped" : "would stop"} ${programs}`]),
    ...problems.map((problem) => `programs may still run: ${problem}`),
    ...section(done ? "removed" : "would remove", removed),
    ...section(done ? "kept" : "would keep", kept),
    ...(done
      ? [`${directory} is ready for revoada join or init, or for revoada up --join or --bootstrap`]
      : ["nothing was changed"]),
    ...(done && kept.some(({ path }) => path.startsWith("pods/")) ? [next] : []),
  ];
}

/** `revoada reset`. */
export const resetCommand: CommandSpec = {
  path: ["reset"],
  summary: "make a stopped node ready to join or found a cluster anew; keeps its volumes",
  details: [
    "Stops the programs that still run, and removes the node's key, the encryption keys, its log and copy of the resources. Volumes, the node's name,",
    "static manifests, snapshots and the audit log stay. The cluster is not told: let the node leave first, or remove it afterwards.",
    "Asks first if it deletes volumes, or if no other voter answers: the resources may then exist nowhere else.",
    "It takes the directory of the machine's service only if --data-dir or $REVOADA_DATA_DIR names it.",
  ],
  flags: [
    { name: "dry-run", summary: "show what would be removed and kept, and change nothing" },
    { name: "delete-volumes", summary: "also delete the data of all claims, the local snapshots, and the node's name" },
    { name: "keep-content", summary: "keep images, files and the encryption keys, to restore a snapshot" },
    { name: "grace-period", value: "DURATION", summary: "how long programs may take to stop (default: 30s)" },
    { name: "force", summary: "go on if the container runtime or the supervisor does not answer" },
    yesFlag,
    ...clientFlags,
  ],
  examples: [
    { command: "revoada reset --dry-run", meaning: "lists what goes and what stays" },
    {
      command: "systemctl stop revoada && revoada reset --data-dir /var/lib/revoada",
      meaning: "on a machine that init or join has set up",
    },
    { command: "revoada reset && revoada up --join join-token", meaning: "join again, with the same name and volumes" },
  ],
  run: reset,
};
