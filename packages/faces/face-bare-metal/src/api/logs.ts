import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import type { ServedFaceContext } from "@revoada/fabric";
import type { Informer } from "@revoada/workload/controller";
import { type Channel, processConfig } from "../config/process-config.ts";
import { type Log, LogFile } from "../log-file.ts";
import { newTransitions, type Process, storedProcess } from "../objects.ts";
import { processLog } from "../process/calls.ts";
import type { Transition } from "../process/state.ts";
import { Fault } from "./fault.ts";

const maxReadBytes = 8 * 1024 * 1024;

/** Undefined if the channel is not kept or the process has no node yet. */
export function logOf(context: ServedFaceContext, process: Process, channel: Channel): Log | undefined {
  const exists = processConfig(process.spec.options)[channel].isKept && process.status.placement !== undefined;
  return exists ? processLog(context, process, channel) : undefined;
}

/** A negative offset counts from the end, and a length of 0 reads to the end. */
export async function readLog(log: Log | undefined, offset: number, length: number): Promise<string> {
  if (log === undefined) throw new Fault("NO_FILE");
  if (length < 0 || (offset < 0 && length !== 0)) throw new Fault("BAD_ARGUMENTS");
  if (offset < 0) return (await tailLog(log, 0, -offset))[0];
  return (await buffer(log.read(offset, Math.min(length || Infinity, maxReadBytes)))).toString();
}

/** The last `length` bytes if the log has grown beyond `offset`, its size, and whether bytes were skipped. */
export async function tailLog(
  log: Log | undefined,
  offset: number,
  length: number,
): Promise<[string, number, boolean]> {
  const size = (await log?.size()) ?? 0;
  const count = offset >= size ? 0 : Math.min(length, size, maxReadBytes);
  return [count > 0 ? await readLog(log, size - count, count) : "", size, size > offset + count];
}

/** The activity of the processes of all nodes, as seen since this node has served the face. */
export function mainLog({ node, logger }: ServedFaceContext, informer: Informer): Log {
  const log = new LogFile(join(node.directory, "supervisord.log"), maxReadBytes);
  informer.onChange((changes) => {
    const transitions = changes.flatMap((change) => {
      const process = change.type === "put" ? storedProcess(change.object) : undefined;
      return process === undefined ? [] : newTransitions(process, storedProcess(change.previous));
    });
    const text = transitions
      .filter(({ message }) => message !== "")
      .map(logLine)
      .join("");
    if (text !== "")
      log.append(Buffer.from(text)).catch((error: unknown) => logger.warn("failed to write the main log", { error }));
  });
  return log;
}

function logLine({ timeMs, message }: Transition): string {
  const local = new Date(timeMs - new Date(timeMs).getTimezoneOffset() * 60_000);
  return `${local.toISOString().slice(0, -1).replace("T", " ").replace(".", ",")} ${message}\n`;
}
