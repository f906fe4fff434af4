import { rotationAdvice } from "@revoada/access/internal";
import { shortId } from "@revoada/fabric/internal";
import { CliUsageError } from "../../errors.ts";
import type { RecoveryReport } from "../../offline/recovery.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { confirmLoss, hasConsent, yesFlag } from "../losses.ts";
import { clientFlags, givenDirectoryFlag, stoppedDirectoryOf, show } from "./common.ts";

async function recoverRolledBack(invocation: Invocation): Promise<number> {
  const other = ["lost-majority", "accept-data-loss", "even-if-a-majority-lives", "without-key"].find((flag) =>
    invocation.has(flag),
  );
  if (other !== undefined) throw new CliUsageError("CLI_INVALID_VALUE", `--rolled-back does not go with --${other}`);
  const { recoverFromRollback } = await import("../../offline/recovery.ts");
  const dryRun = invocation.has("dry-run");
  await recoverFromRollback(stoppedDirectoryOf(invocation), { dryRun });
  const effect = "the next start skips revisions, unless this node joined as a worker or observer\n";
  show(invocation, { done: !dryRun }, () => (dryRun ? `nothing was changed; without --dry-run, ${effect}` : effect));
  return exitCodes.ok;
}

async function recover(invocation: Invocation): Promise<number> {
  if (invocation.has("rolled-back")) return recoverRolledBack(invocation);
  if (!invocation.has("lost-majority"))
    throw new CliUsageError("CLI_MISSING_FLAG", "recover needs --lost-majority or --rolled-back");
  // Imported lazily to keep other commands fast.
  const { recoverNode } = await import("../../offline/recovery.ts");
  const directory = stoppedDirectoryOf(invocation);
  const dryRun = invocation.has("dry-run");
  const options = {
    evenIfAMajorityLives: invocation.has("even-if-a-majority-lives"),
    withoutKey: invocation.has("without-key"),
  };
  const asks = !dryRun && !hasConsent(invocation);
  let report = await recoverNode(directory, { ...options, dryRun: dryRun || asks });
  if (asks && report.outcome === "possible") {
    const losses = [{ what: "the acknowledged writes that this node had not received", backup: report.backup }];
    const notes = [...factsOf(report), ...risksOf(report)];
    await confirmLoss(invocation, { heading: "a recovery loses", losses, notes }, "Go on without all other nodes?");
    report = await recoverNode(directory, { ...options, dryRun: false });
  }
  show(invocation, report, () => `${sentences(report, givenDirectoryFlag(invocation)).join("\n")}\n`);
  return report.done || report.outcome === "possible" ? exitCodes.ok : exitCodes.failed;
}

function names(ids: readonly string[]): string {
  return ids.length === 0 ? "nobody" : ids.map((id) => shortId(id)).join(", ");
}

function factsOf({ node, voters, lost, living, lastIndex, commitIndex }: RecoveryReport): readonly string[] {
  return [
    `node       ${node}`,
    `voters     ${names(voters)}`,
    `answering  ${names(living)}`,
    `given up   ${names(lost)}`,
    `log        up to entry ${lastIndex}, known to be committed up to ${commitIndex}`,
  ];
}

function risksOf(report: RecoveryReport): readonly string[] {
  return [
    ...(report.lacksKey
      ? ["this node lacks the encryption key: no Secret can be read until you run revoada encryption import"]
      : []),
    "writes that were acknowledged may be gone: those that this node had not received",
    "if the removed nodes come back with their disks, they may form a second cluster of the same id: reset them first",
    "to reset a service, run there: systemctl stop revoada && revoada reset --data-dir /var/lib/revoada",
    "programs that could not move may still run on their machines: switch those off, or reset them",
  ];
}

function sentences(report: RecoveryReport, directoryFlag: string): readonly string[] {
  const { node, lost, outcome } = report;
  const facts = factsOf(report);
  if (outcome === "majority lives") {
    return [
      ...facts,
      "nothing was changed: enough voters answer to agree, or could once this node is started",
      "start this node instead; to remove the other voters anyway, add --even-if-a-majority-lives",
    ];
  }
  if (outcome === "no key") {
    return [
      ...facts,
      "nothing was changed: this node lacks the encryption key, so no Secret could be read and no kubeconfig would work",
      "recover on another survivor, or copy the latest encryption.key of a master into this node's data directory",
      "to go on without it, add --without-key",
    ];
  }
  const risk = risksOf(report);
  if (!report.done)
    return [
      ...facts,
      ...risk,
      `nothing was changed; to continue alone: revoada recover --lost-majority${report.lacksKey ? " --without-key" : ""}${directoryFlag}`,
    ];
  return [
    ...facts,
    ...risk,
    `${shortId(node)} is the only voter now; recorded in block ${report.height}`,
    "start it, make a new token on it, and let the others join after their reset, which keeps their volumes and names; all old tokens are void",
    ...(lost.length === 0 ? [] : [rotationAdvice]),
    "revocations may be among the lost writes: check revoada credential list",
  ];
}

/** `revoada recover`. */
export const recoverCommand: CommandSpec = {
  path: ["recover"],
  summary: "make a stopped node the only voter after a permanent loss of quorum, or tell it of a rollback",
  details: [
    "--lost-majority is a last resort. Run it on ONE survivor, the one with the longest log. Acknowledged writes may be lost, and if the lost",
    "nodes return with their disks there may be two clusters. All other nodes are removed permanently: run revoada reset on",
    "them and join them with a new token. The recovery is signed and recorded in the chain. It asks first.",
  ],
  flags: [
    {
      name: "lost-majority",
      summary: "confirm that a majority of the voters and their disks are lost",
    },
    {
      name: "rolled-back",
      summary: "the disk or virtual machine was put back to a snapshot: only skip the revisions used since",
    },
    { name: "dry-run", summary: "show what would be done, and change nothing" },
    yesFlag,
    { name: "accept-data-loss", summary: "the same as --yes" },
    {
      name: "even-if-a-majority-lives",
      summary: "recover even though a quorum responds; those nodes must be stopped and reset",
    },
    { name: "without-key", summary: "recover even though this node lacks the encryption key, and so all Secrets" },
    ...clientFlags,
  ],
  examples: [
    {
      command: "revoada recover --lost-majority --dry-run",
      meaning: "show reachable voters, the nodes to be removed and the last log index",
    },
    { command: "revoada recover --lost-majority", meaning: "asks, then performs the recovery" },
    { command: "revoada recover --rolled-back", meaning: "on each master, after its disk was rolled back" },
  ],
  run: recover,
};
