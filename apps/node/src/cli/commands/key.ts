import { setTimeout as pause } from "node:timers/promises";
import { loadOrCreateIdentity } from "@revoada/attest-blake3";
import { isFabricError } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { DataDirectory } from "@revoada/host/internal";
import { NodeFailedError } from "@revoada/host/internal/client";
import { connectNode } from "../../client.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { clientFlags, daemonDirectoryOf, directoryOf, durationFlag, show, stoppedDirectoryOf } from "./common.ts";

/** `revoada key create`. */
export const keyCreateCommand: CommandSpec = {
  path: ["key", "create"],
  summary: "create the node's key, unless it exists, and print the node id",
  details: ["Nodes that found a cluster together, by up --bootstrap-expect, must know each other's ids beforehand."],
  flags: clientFlags,
  examples: [{ command: "revoada key create --data-dir /var/lib/revoada", meaning: "prints the node id" }],
  run: async (invocation) => {
    const data = await DataDirectory.open(directoryOf(invocation));
    try {
      const { identity } = await loadOrCreateIdentity(data.paths.key);
      show(invocation, { node: identity.id }, () => `${identity.id}\n`);
    } finally {
      await data[Symbol.asyncDispose]();
    }
  },
};

const defaultTimeoutMs = 60_000;
const pollMs = 200;

interface Rotation {
  readonly from: string;
  readonly to: string;
}

/** Rotates through the daemon. Undefined if none is running. */
async function rotateRunning(invocation: Invocation, timeoutMs: number): Promise<Rotation | undefined> {
  const directory = daemonDirectoryOf(invocation);
  const { signal } = invocation.io;
  const untilMs = performance.now() + timeoutMs;
  let rotation: Rotation;
  try {
    await using node = await connectNode(directory, { signal });
    rotation = await node.rotateKey({ timeoutMs });
  } catch (error) {
    if (isFabricError(error, "NODE_UNREACHABLE")) return undefined;
    throw error;
  }
  // The daemon restarts with the new key, then the leader activates it.
  while (performance.now() < untilMs && !signal.aborted) {
    if (await hasTakenPlace(directory, rotation, signal)) return rotation;
    await pause(pollMs);
  }
  throw new NodeFailedError(
    "CLUSTER_ROTATE_TIMEOUT",
    `${shortId(rotation.to)} is committed as the next key but was not activated within ${timeoutMs} ms; it will be once a quorum is available`,
  );
}

async function hasTakenPlace(directory: string, { from, to }: Rotation, signal: AbortSignal): Promise<boolean> {
  try {
    await using node = await connectNode(directory, { signal });
    const { nodes } = await node.formation();
    return (
      nodes.some(({ id, succeeds }) => id === to && succeeds === undefined) && !nodes.some(({ id }) => id === from)
    );
  } catch (error) {
    if (isFabricError(error)) return false;
    throw error;
  }
}

async function rotate(invocation: Invocation): Promise<void> {
  const timeoutMs = durationFlag(invocation, "timeout") ?? defaultTimeoutMs;
  let rotation = await rotateRunning(invocation, timeoutMs);
  const running = rotation !== undefined;
  if (rotation === undefined) {
    // Imported lazily to keep client commands fast.
    const { rotateLoneVoter } = await import("../../offline/lone-rotation.ts");
    rotation = await rotateLoneVoter(stoppedDirectoryOf(invocation));
  }
  const { from, to } = rotation;
  const then = running ? "it has taken its place" : "start it";
  show(invocation, { from, to, running }, () => `node ${from}\nis now ${to}: ${then}\n`);
}

/** `revoada key rotate`. */
export const keyRotateCommand: CommandSpec = {
  path: ["key", "rotate"],
  summary: "replace the node's key, keeping its role and data; the old key is revoked",
  details: [
    "The old key signs the new one, the cluster commits the change, and the daemon restarts with a new node id.",
    "Refused if the other voters have no quorum during the restart. To rotate the key of the only voter of a",
    "cluster, stop its daemon first.",
  ],
  flags: [{ name: "timeout", value: "DURATION", summary: "how long to wait (default: 60s)" }, ...clientFlags],
  examples: [{ command: "revoada key rotate", meaning: "prints the old id and the new one" }],
  run: rotate,
};
