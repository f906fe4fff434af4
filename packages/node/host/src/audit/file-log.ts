import { join } from "node:path";
import { type AuditLog, type AuditLogOptions, fileSink, openAuditLog } from "@revoada/audit";
import { type AuditRecord, encodingAuditor, parseAuditQuery } from "@revoada/audit/internal";
import type { AuditEvent, Clock } from "@revoada/fabric";

/** Commands that scripts poll. An unknown verb counts as a change. */
const reads =
  /(^|\.)(authority|declaration|evidence|explain|export|get|identity|inventory|list|listImages|logs|own|pending|providers|registries|removalWarning|show|stat|stateHash|statistics|status)$/;

function isCommand(face: string, { verb }: AuditEvent): boolean {
  return face === "control" ? !reads.test(verb) : face === "pure-raft" && (verb === "restore" || verb === "snapshot");
}

/** A node's log on disk. Operators' commands are also written to a second log, in `commands`, where no client can push them out. */
export function openFileLog(
  directory: string,
  {
    maxBytes = 64 * 2 ** 20,
    metrics,
    ...options
  }: Omit<AuditLogOptions, "sink"> & { readonly clock: Clock; readonly maxBytes: number | undefined },
): AuditLog {
  const share = Math.floor(maxBytes / 16);
  const all = openAuditLog({
    ...options,
    ...(metrics && { metrics }),
    sink: fileSink({ directory, maxBytes: maxBytes - share }),
  });
  const commands = openAuditLog({
    ...options,
    sink: fileSink({ directory: join(directory, "commands"), maxBytes: share }),
  });
  const both = [all, commands];
  return {
    auditor(face) {
      const once = all.auditor(face);
      const twice = encodingAuditor(face, options.clock, (entry) => both.forEach((log) => log.append(entry)));
      return { record: (event) => (isCommand(face, event) ? twice : once).record(event) };
    },
    append: (entry) => all.append(entry),
    gap: (cause) => all.gap(cause),
    flush: async (timeoutMs) => (await Promise.all(both.map((log) => log.flush(timeoutMs)))).every(Boolean),
    async search(query, searchOptions) {
      const recent = await all.search(query, searchOptions);
      const [first] = recent;
      if (first?.face !== "audit" || first.code !== "rotated") return recent;
      // A face's records arrive a little late, so the times of deleted and kept lines overlap.
      const untilMs = Math.min(query?.untilMs ?? Infinity, Date.parse(first.time) + 1000);
      const known = new Set(recent.map(contentOf));
      const older = await commands.search({ ...query, untilMs }, searchOptions);
      return [...older.filter((one) => !known.has(contentOf(one))), ...recent].slice(
        -parseAuditQuery(query ?? {}).limit,
      );
    },
    status: () => ({ ...all.status(), error: all.status().error ?? commands.status().error }),
    async [Symbol.asyncDispose]() {
      await Promise.all(both.map(async (log) => log[Symbol.asyncDispose]()));
    },
  };
}

/** Each log has its own numbers. */
function contentOf(record: AuditRecord): string {
  return JSON.stringify({ ...record, seq: 0 });
}
