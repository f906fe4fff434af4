import { type ApprovalAttestor, FabricError } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import type { ProgressReport, ShiftLine, SwitchReport } from "@revoada/host/internal/client";
import type { NodeClient } from "../../client.ts";
import { SwitchUnfinishedError } from "../../errors.ts";
import type { FlagSpec, Invocation } from "../command.ts";
import { orderSigned } from "../../operator/sign-off.ts";
import { keyFlag, signerOf } from "./operator-key.ts";
import { clientFlags, durationFlag, outputOf, pause, show, withNode } from "./common.ts";

/** The interval at which progress is polled. */
const pollMs = 200;
/** The leader truncates reasons to this length. */
const maxReasonLength = 160;
/** A new leader restarts the deadline, so wait a multiple of it. */
const patience = 2;

/** Flags shared by the commands that change the declaration. */
export const switchFlags: readonly FlagSpec[] = [
  {
    name: "within",
    value: "DURATION",
    summary: "roll back if the cluster has not converged within this time (default: 60s)",
  },
  { name: "dry-run", summary: "check it, and commit nothing" },
  { name: "no-wait", summary: "do not wait for the cluster to converge" },
  { ...keyFlag, summary: "approve the switch and all its steps with this operator key" },
  ...clientFlags,
];

/** Requests a new declaration and, by default, prints progress until the cluster has converged. */
export async function runSwitch(
  invocation: Invocation,
  wanted: Pick<Parameters<NodeClient["switchTo"]>[0], "topology" | "minNodes" | "strategy">,
): Promise<void> {
  const withinMs = durationFlag(invocation, "within");
  const dryRun = invocation.has("dry-run");
  const signer = await signerOf(invocation);
  return withNode(invocation, async (client) => {
    const asked = { ...wanted, dryRun, ...(withinMs === undefined ? {} : { withinMs }) };
    const report = await (signer === undefined || dryRun
      ? client.switchTo(asked)
      : switchSigned(client, signer, asked));
    const isPerson = outputOf(invocation) === undefined;
    if (isPerson) invocation.io.stdout.write(renderReport(report));
    if (dryRun || !report.changes || invocation.has("no-wait")) {
      if (!isPerson) show(invocation, report, () => "");
      return;
    }
    const shifts = await untilOver(invocation, client, report, (shift) => {
      if (isPerson) invocation.io.stdout.write(renderShift(shift));
    });
    if (!isPerson) show(invocation, { ...report, shifts }, () => "");
    const end = shifts.findLast(({ verb }) => verb === "confirm" || verb === "revert");
    if (end?.verb === "revert")
      throw new FabricError("CLUSTER_SWITCH_UNDONE", `the switch was taken back: ${end.reason}`);
  });
}

/** An order that waits for an approval is shown as a dry run shows it. */
async function switchSigned(
  client: NodeClient,
  signer: ApprovalAttestor,
  asked: Parameters<NodeClient["switchTo"]>[0],
): Promise<SwitchReport> {
  const planned = await client.switchTo({ ...asked, dryRun: true });
  return orderSigned(
    client,
    signer,
    () => client.switchTo(asked),
    ({ transitions, reason }) =>
      reason === `an operator: from ${planned.from} to ${planned.to}`.slice(0, maxReasonLength) &&
      transitions.every((step) => step.verb === "declare" && step.withinMs === planned.withinMs),
    (generation) => ({ ...planned, dryRun: false, generation }),
  );
}

function renderReport({ from, to, dryRun, withinMs, changes, generation }: SwitchReport): string {
  if (!changes) return `the cluster is ${from} already, at generation ${generation}\n`;
  if (dryRun) return `would switch from ${from} to ${to}; the formation stays at generation ${generation}\n`;
  return `switching from ${from} to ${to}, which has ${withinMs / 1000} s to complete\n`;
}

function renderShift({ generation, verb, node, role, replica, reason }: ShiftLine): string {
  const place = [role, replica].filter((part) => part !== undefined).join(", ");
  const what = verb === "declare" || verb === "confirm" || verb === "revert" ? verb : `${verb} ${shortId(node)}`;
  return `  ${String(generation).padStart(4)}  ${place === "" ? what : `${what} ${place}`}: ${reason}\n`;
}

/** Waits for the switch to end and returns its role changes. Rejects with `CLUSTER_SWITCH_UNFINISHED` on timeout. */
async function untilOver(
  { io }: Invocation,
  client: NodeClient,
  { generation, withinMs }: SwitchReport,
  onShift: (shift: ShiftLine) => void,
): Promise<readonly ShiftLine[]> {
  const deadlineMs = performance.now() + patience * withinMs;
  const shifts: ShiftLine[] = [];
  let told = generation - 1;
  for (;;) {
    const progress: ProgressReport = await client.progress(told);
    for (const shift of progress.shifts) onShift(shift);
    shifts.push(...progress.shifts);
    told = Math.max(told, progress.generation);
    if (progress.switching === undefined && progress.generation >= generation) return shifts;
    if (performance.now() > deadlineMs)
      throw new SwitchUnfinishedError(patience * withinMs, progress.switching?.missing);
    await pause(pollMs, io.signal);
  }
}
