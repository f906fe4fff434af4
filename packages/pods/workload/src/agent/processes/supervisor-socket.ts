/** Finds the supervisor of a directory, and checks its version without starting one. */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { existsSync, lstatSync, mkdirSync, realpathSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { FabricError, PodRuntimeError } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import { oldestProtocolVersion, type SupervisorHello } from "../../supervisor/protocol.ts";

/** Safely below the size of `sun_path` (unix(7)). */
const maxSocketPathBytes = 100;
const helloTimeoutMs = 10_000;

/** A cgroup name that is unique to this directory. */
export function instanceOf(directory: string): string {
  return createHash("sha256").update(directory).digest("hex").slice(0, 12);
}

export function socketPath(directory: string): string {
  const path = join(directory, "supervisor.sock");
  if (Buffer.byteLength(path) <= maxSocketPathBytes) return path;
  const short = join(tmpdir(), `revoada-${instanceOf(directory)}`);
  mkdirSync(short, { recursive: true, mode: 0o700 });
  const { uid, mode } = lstatSync(short);
  // Access to the socket allows starting programs.
  if (uid !== process.getuid?.() || (mode & 0o777) !== 0o700)
    throw new PodRuntimeError("RUNTIME_UNAVAILABLE", `${short} is accessible to other users`);
  return join(short, "supervisor.sock");
}

async function askHello(directory: string): Promise<SupervisorHello | undefined> {
  const socket = connect({ path: socketPath(directory), signal: AbortSignal.timeout(helloTimeoutMs) });
  try {
    await once(socket, "connect");
    socket.write(`${JSON.stringify({ verb: "hello", id: 1 })}\n`);
    // The exit of a program may be reported before the answer.
    for await (const line of createInterface({ input: socket })) {
      const { result } = JSON.parse(line) as { readonly result?: SupervisorHello };
      if (result !== undefined) return result;
    }
    return undefined;
  } finally {
    socket.destroy();
  }
}

/** Rejects with `RUNTIME_SUPERVISOR_TOO_OLD` if a supervisor runs in `directory` that this release cannot drive. Changes nothing. */
export async function refuseOldSupervisor(directory: string): Promise<void> {
  if (!existsSync(directory)) return;
  const hello = await askHello(realpathSync(directory)).catch(ignore("no supervisor runs"));
  if (hello === undefined || hello.version >= oldestProtocolVersion) return;
  throw new FabricError(
    "RUNTIME_SUPERVISOR_TOO_OLD",
    `the supervisor of this node's processes is from a release before 0.6.0. Drain the node, stop the daemon if it is as old, and run: kill ${hello.pid}`,
  );
}
