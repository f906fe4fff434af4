/** The commands for the history of a claim's files. */
import { FabricError } from "@revoada/fabric";
import { parseResourceRef } from "@revoada/fabric/objects";
import { volumeHistory, volumeRollback, volumeSnapshot } from "@revoada/standby/internal/client";
import { fieldOf } from "@revoada/utils";
import {
  chooseRollback,
  describeEmpty,
  describePoint,
  describeRepeat,
  describeSetAside,
  filesRollbackPrefix,
  type History,
  type HistoryPoint,
  type PastRollback,
  pointTable,
  undoFlags,
} from "@revoada/workload/internal/objects";
import type { NodeClient } from "../../client.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { askLastBackups, backupOfClaim } from "../last-backups.ts";
import { confirmLoss, yesFlag } from "../losses.ts";
import { oneLine, renderTable } from "../output.ts";
import { checkApps, exitCodeAfter, renderOutcome, waitFlags, waitTimeoutOf } from "../restored-apps.ts";
import { valueOf } from "../stored-resources.ts";
import { parseClaim } from "./claim-argument.ts";
import { clientFlags, namespaceFlag, outputOf, show, withNode } from "./common.ts";
import { takeOverFlag, takeOverOf } from "./take-over-flag.ts";

/** Beyond the wait for the standbys. */
const snapshotTimeoutMs = 180_000;

/** One run of a command on one claim. */
interface Session {
  readonly invocation: Invocation;
  readonly node: NodeClient;
  readonly claim: ReturnType<typeof parseClaim>;
  /** As `namespace/name`. */
  readonly name: string;
}

function withClaim<Result>(invocation: Invocation, work: (session: Session) => Promise<Result>): Promise<Result> {
  const claim = parseClaim(invocation, invocation.arguments[0] ?? "");
  return withNode(invocation, (node) => work({ invocation, node, claim, name: `${claim.namespace}/${claim.name}` }));
}

function readHistory({ invocation, node, claim }: Session): Promise<History> {
  return volumeHistory.call(node.control, { claim }, { signal: invocation.io.signal });
}

function warningLines(warnings: readonly string[] = []): string {
  return warnings.map((warning) => `warning: ${oneLine(warning)}\n`).join("");
}

const historyCommand: CommandSpec = {
  path: ["volume", "history"],
  summary: "list the points to which the files of a claim can go back",
  details: ["Only standby volumes keep a history. Times are in the zone of this machine."],
  arguments: [{ name: "CLAIM", required: true }],
  flags: [namespaceFlag, ...clientFlags],
  examples: [{ command: "revoada volume history shop/db", meaning: "the oldest point first" }],
  run: (invocation) =>
    withClaim(invocation, async (session) => {
      const { name } = session;
      const history = await readHistory(session);
      const { headings, rows } = pointTable(history, Date.now());
      const none = `${describeEmpty(history)}\nTo take a point, run: revoada volume snapshot ${name}\n`;
      show(
        invocation,
        { claim: name, ...history },
        (paint) => (rows.length === 0 ? none : renderTable(headings, rows, paint)) + warningLines(history.warnings),
      );
    }),
};

const snapshotCommand: CommandSpec = {
  path: ["volume", "snapshot"],
  summary: "add the present files of a claim to its history",
  details: ["The pods keep running. The point has what a power cut at this instant would leave, or more."],
  arguments: [{ name: "CLAIM", required: true }],
  flags: [{ name: "note", value: "TEXT", summary: "shown in the history" }, namespaceFlag, ...clientFlags],
  examples: [{ command: "revoada volume snapshot shop/db --note before-import", meaning: "prints its number" }],
  run: (invocation) =>
    withClaim(invocation, async ({ node, claim, name }) => {
      const order = { claim, note: invocation.value("note") };
      const options = { signal: invocation.io.signal, timeoutMs: snapshotTimeoutMs };
      const point = await volumeSnapshot.call(node.control, order, options);
      const back = `To go back to it, run: revoada volume rollback ${name} --to ${point.number}`;
      show(invocation, { claim: name, point }, () => `took ${describePoint(point)} of ${name}\n${back}\n`);
    }),
};

/** Files without the images and settings of their time may be ruined again at once. */
async function composeWarnings({ node, claim, name }: Session): Promise<readonly string[]> {
  const { projectLabel } = await import("@revoada/compose/internal");
  const stored = await node.face.get(parseResourceRef({ kind: "PersistentVolumeClaim", ...claim }), { format: "json" });
  const project = fieldOf(fieldOf(fieldOf(valueOf(stored), "metadata"), "labels"), projectLabel);
  if (typeof project !== "string") return [];
  return [
    `${name} belongs to a Compose project, and this brings back only its files. The present images and services restart on them, and stay down if a migration has failed. Only this command brings back the services too: revoada compose -p ${project} rollback`,
  ];
}

async function confirmRollback({ invocation, node, name }: Session, isOfProject: boolean): Promise<void> {
  const losses = [
    { what: `the present files of ${name}`, backup: backupOfClaim(await askLastBackups(invocation, node), name) },
  ];
  const what = isOfProject ? " only the files? The services come back only with compose rollback. Go on" : "";
  await confirmLoss(invocation, { heading: "this sets aside", losses }, `Stop its pods and roll back${what}?`);
}

/** Resolves with undefined after a dry run. */
async function goBack(session: Session, history: History, point: HistoryPoint): Promise<PastRollback | undefined> {
  const { invocation, node, claim, name } = session;
  const { stderr, signal } = invocation.io;
  // Two commands that have seen the same history make one rollback, so the second does not replace the undo point.
  const order = {
    claim,
    to: point.number,
    id: `${filesRollbackPrefix}${history.lastRollback?.undo ?? 0}-${point.number}`,
  };
  const steps = (dryRun: boolean): AsyncIterable<string | PastRollback> =>
    volumeRollback.stream(node.control, { ...order, ...takeOverOf(invocation), dryRun }, { signal });
  // A program that asks for JSON reads errors as JSON too.
  const say = (text: string): void => {
    if (outputOf(invocation) === undefined || stderr.isTerminal) stderr.write(text);
  };
  const ending = (await Array.fromAsync(steps(true))).filter((step) => typeof step === "string");
  const setAside = describeSetAside(history, point, Date.now());
  const ofProject = await composeWarnings(session);
  const warnings = [...(history.warnings ?? []), ...ofProject, ...ending];
  const plan = `${name} would go back to ${describePoint(point)}.\n${setAside}.\n${warningLines(warnings)}`;
  if (invocation.has("dry-run")) {
    show(invocation, { claim: name, point, setAside, warnings }, () => plan);
    return undefined;
  }
  say(plan);
  await confirmRollback(session, ofProject.length > 0);
  for await (const step of steps(false)) {
    if (typeof step !== "string") return step;
    say(`${step}\n`);
  }
  throw new FabricError("CONTROL_CLOSED", "the daemon has stopped; repeat the command to finish the rollback");
}

async function rollBack(session: Session, timeoutMs: number | undefined): Promise<number | void> {
  const { invocation, name } = session;
  const history = await readHistory(session);
  const wish = { to: invocation.value("to"), undo: invocation.has("undo"), again: invocation.has("again") };
  const { point, done } = chooseRollback(history, wish, Date.now());
  const rollback = done ?? (await goBack(session, history, point));
  if (rollback === undefined) return;
  const result = { claim: name, rollback, isRepeat: done !== undefined };
  const outcome = done === undefined ? `the files of ${name} are those of ${describePoint(point)}` : undefined;
  const undo = `To undo it, run: revoada volume rollback ${name} ${undoFlags(history, rollback)}`;
  const text = `${outcome ?? describeRepeat(rollback, Date.now())}\n${undo}\n`;
  if (invocation.has("dry-run")) return show(invocation, result, () => text);
  // The wait may be long, and may be interrupted.
  if (outputOf(invocation) === undefined) invocation.io.stdout.write(text);
  const checked = await checkApps(invocation, timeoutMs, ({ claims }) => claims.includes(name));
  show(invocation, { ...result, ...checked }, (paint) => renderOutcome(checked, paint));
  return exitCodeAfter(invocation, checked);
}

const rollbackCommand: CommandSpec = {
  path: ["volume", "rollback"],
  summary: "bring the files of a claim back to a point of its history",
  details: [
    "Says which writes it sets aside, and asks. Then stops the pods, keeps their files as a new point, and starts them on",
    "the older ones. Exits with 1 if an app then does not answer. If it is interrupted, repeat it: it goes back only once.",
    "WHEN is the number of a point, an age such as 2h, or a time such as 14:00 or 2027-01-04T14:00, which is in the zone of",
    "this machine unless it ends in Z or an offset. The newest point at or before that time is taken.",
  ],
  arguments: [{ name: "CLAIM", required: true }],
  flags: [
    { name: "to", value: "WHEN", summary: "default: the newest point that was taken before an update or on request" },
    { name: "undo", summary: "bring back what the last rollback has set aside" },
    { name: "again", summary: "go back also if the last rollback went to the same point" },
    { name: "dry-run", summary: "check it, and only say what it would set aside" },
    yesFlag,
    ...waitFlags,
    takeOverFlag,
    namespaceFlag,
    ...clientFlags,
  ],
  examples: [
    { command: "revoada volume rollback shop/db --to 2h", meaning: "as it was two hours ago, or a little earlier" },
    { command: "revoada volume rollback shop/db --undo", meaning: "as it was before that rollback" },
  ],
  run: (invocation) => {
    const timeoutMs = waitTimeoutOf(invocation);
    return withClaim(invocation, (session) => rollBack(session, timeoutMs));
  },
};

export const historyCommands: readonly CommandSpec[] = [historyCommand, snapshotCommand, rollbackCommand];
