/** The faces from which commands get file formats and kinds. */
import { stat } from "node:fs/promises";
import { type FacePlugin, isFabricError } from "@revoada/fabric";
import { builtinFaces } from "../builtins.ts";
import { connectNode, type NodeClient } from "../client.ts";
import type { Invocation } from "./command.ts";
import { daemonDirectoryOf } from "./commands/common.ts";
import { oneLine } from "./output.ts";

const known = new WeakMap<Invocation, Promise<readonly FacePlugin[]>>();

/** The plugins that the node's settings name, then the built-in ones. Only the latter if no daemon answers before `signal` aborts. */
export function pluginsOf(
  invocation: Invocation,
  signal: AbortSignal = invocation.io.signal,
): Promise<readonly FacePlugin[]> {
  const plugins =
    known.get(invocation) ??
    installedPlugins(invocation, signal).then(
      (installed) => [...installed, ...builtinFaces],
      (error: unknown) => (isFabricError(error) || signal.aborted ? builtinFaces : Promise.reject(error)),
    );
  known.set(invocation, plugins);
  return plugins;
}

async function installedPlugins(invocation: Invocation, signal: AbortSignal): Promise<readonly FacePlugin[]> {
  const directory = daemonDirectoryOf(invocation);
  const { faces, workingDirectory } = await statusOf(directory, signal);
  const names = new Set(faces.map((face) => face.package)).difference(
    new Set(builtinFaces.map((face) => face.package)),
  );
  if (names.size === 0) return [];
  const { exportedPlugin } = await import("../face-packages.ts");
  // Another user's daemon must not choose the code that this user, often root, runs.
  const isTrusted = workingDirectory !== undefined && (await stat(directory)).uid === (process.geteuid?.() ?? 0);
  const plugins = Array.from(names, (name) =>
    exportedPlugin(name, isTrusted ? workingDirectory : import.meta.dirname).catch((error: unknown) => {
      invocation.io.stderr.write(`warning: ${oneLine((error as Error).message)}\n`);
    }),
  );
  return (await Promise.all(plugins)).flatMap((plugin) => plugin ?? []);
}

async function statusOf(directory: string, signal: AbortSignal): ReturnType<NodeClient["status"]> {
  const node = await connectNode(directory, { signal });
  try {
    return await node.status();
  } finally {
    await node[Symbol.asyncDispose]();
  }
}
