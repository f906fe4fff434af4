/** `revoada volume files` and `fetch`. */
import { volumeFiles } from "@revoada/pod-host/internal/client";
import { volumeHistory } from "@revoada/standby/internal/client";
import { choosePoint, describePoint, type HistoryPoint } from "@revoada/workload/internal/objects";
import type { NodeClient } from "../../client.ts";
import type { CommandSpec, FlagSpec, Invocation } from "../command.ts";
import {
  fetchArguments,
  fetchDetails,
  fetchFiles,
  fetchFlags,
  listArguments,
  listDetails,
  listFiles,
  listFlags,
  type OldFiles,
} from "../old-files.ts";
import { parseClaim } from "./claim-argument.ts";
import { clientFlags, namespaceFlag, onNode } from "./common.ts";

export const pointFlags: readonly FlagSpec[] = [
  { name: "at", value: "WHEN", summary: "a point's number, an age such as 2h, or a time (default: the newest point)" },
  namespaceFlag,
];
const localClaims = "For a local claim, which keeps no history, see: revoada backup files";

export async function pointOf(
  invocation: Invocation,
  node: NodeClient,
  claim: OldFiles["claim"],
): Promise<HistoryPoint> {
  const history = await volumeHistory.call(node.control, { claim }, { signal: invocation.io.signal });
  return choosePoint(history, invocation.value("at") ?? String(history.points.at(-1)?.number ?? "0s"), Date.now());
}

async function filesOf(invocation: Invocation, node: NodeClient): Promise<OldFiles> {
  const { signal } = invocation.io;
  const claim = parseClaim(invocation, invocation.arguments[0] ?? "");
  const point = await pointOf(invocation, node, claim);
  return {
    claim,
    origin: () => ({ text: describePoint(point), facts: { claim, point } }),
    async *read(order) {
      const answers = volumeFiles.stream(node.control, { ...order, claim, point: point.number }, { signal });
      for await (const { bytes } of answers) yield bytes;
      signal.throwIfAborted();
    },
  };
}

export const volumeFileCommands: readonly CommandSpec[] = [
  {
    path: ["volume", "files"],
    summary: "list the files that a claim had at a point of its history",
    details: [...listDetails, localClaims],
    arguments: [{ name: "CLAIM", required: true }, ...listArguments],
    flags: [...pointFlags, ...listFlags, ...clientFlags],
    examples: [{ command: "revoada volume files shop/data uploads --at 2h", meaning: "one directory, two hours ago" }],
    run: onNode(async (invocation, node) => listFiles(invocation, await filesOf(invocation, node))),
  },
  {
    path: ["volume", "fetch"],
    summary: "copy a file or a directory out of the history of a claim",
    details: [...fetchDetails, localClaims],
    arguments: [{ name: "CLAIM", required: true }, ...fetchArguments],
    flags: [...pointFlags, ...fetchFlags, ...clientFlags],
    examples: [{ command: "revoada volume fetch shop/data uploads/a.pdf . --at 2h", meaning: "into this directory" }],
    run: onNode(async (invocation, node) => fetchFiles(invocation, await filesOf(invocation, node))),
  },
];
