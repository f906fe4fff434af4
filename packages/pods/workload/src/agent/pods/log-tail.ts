import type { RunStatus, RuntimeStreams } from "@revoada/fabric";

/** Kubelet's limits for a termination message from the log. */
const tailLines = 80;
const maxBytes = 2_048;

/** The end of the log of a program's newest run. */
export async function logTail(
  runtime: RuntimeStreams,
  { pod, program }: RunStatus,
  signal: AbortSignal,
): Promise<string> {
  let tail = Buffer.alloc(0);
  for await (const { bytes } of runtime.logs(pod, program, { tailLines }, signal))
    tail = Buffer.concat([tail, bytes]).subarray(-maxBytes);
  return tail.toString("utf8");
}
