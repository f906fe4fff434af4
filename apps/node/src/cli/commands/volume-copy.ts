import { describePoint } from "@revoada/workload/internal/objects";
import { CliValueError } from "../../errors.ts";
import type { CommandSpec } from "../command.ts";
import { restoreAfterAsking } from "../confirmed-restore.ts";
import { yesFlag } from "../losses.ts";
import { waitFlags, waitTimeoutOf } from "../restored-apps.ts";
import { showCopy } from "../restored-copy.ts";
import { parseClaim } from "./claim-argument.ts";
import { clientFlags, withNode } from "./common.ts";
import { pointFlags, pointOf } from "./volume-files.ts";

/** `revoada volume copy`. */
export const volumeCopyCommand: CommandSpec = {
  path: ["volume", "copy"],
  summary: "run a Compose project as it was at a point of its history, beside the live one",
  details: [
    "The copy has the files, images, services and settings of that point, and no host, published port or way out.",
    "It needs no backup. For other apps, see: revoada backup restore --as",
  ],
  arguments: [{ name: "CLAIM", required: true }],
  flags: [
    { name: "as", value: "NAME", summary: "the name of the copy" },
    ...pointFlags,
    { name: "replace", summary: "delete an earlier copy of that name first, after asking" },
    yesFlag,
    { name: "dry-run", summary: "show what the copy would have" },
    ...waitFlags,
    ...clientFlags,
  ],
  examples: [{ command: "revoada volume copy shop/data --at 2h --as shop-test", meaning: "as it was two hours ago" }],
  async run(invocation) {
    const as = invocation.value("as");
    if (as === undefined) throw new CliValueError("name the copy with --as NAME");
    const claim = parseClaim(invocation, invocation.arguments[0] ?? "");
    const timeoutMs = waitTimeoutOf(invocation);
    const point = await withNode(invocation, (node) => pointOf(invocation, node, claim));
    const report = await restoreAfterAsking(invocation, {
      id: String(point.number),
      historyOf: claim.name,
      namespace: claim.namespace,
      as,
      replace: invocation.has("replace"),
      dryRun: invocation.has("dry-run"),
    });
    return showCopy(invocation, report, timeoutMs, describePoint(point));
  },
};
