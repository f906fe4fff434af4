import type { AuditEvent } from "@revoada/fabric";
import type { Message } from "../bus/wire.ts";
import { managerPath, unescapeLabel } from "./paths.ts";

const unitPrefix = `${managerPath}/unit/`;

/** Only the names of units, files and jobs: other arguments hold commands and environments. */
function resourceOf({ path = "", member = "", body = [] }: Message): string | undefined {
  if (path.startsWith(unitPrefix)) return unescapeLabel(path.slice(unitPrefix.length));
  if (path !== managerPath) return path;
  if (!/Unit|Job/.test(member) || /^List|By/.test(member)) return undefined;
  return (
    [body[0]]
      .flat()
      .filter((name) => typeof name === "string" || typeof name === "number")
      .join(", ") || undefined
  );
}

/** The socket admits only the node's user and root. The user id that a client states is unchecked, so it is not recorded. */
export function auditEventOf(call: Message, bytes: number, errorName: string | undefined): AuditEvent {
  const code = errorName?.split(".").at(-1);
  const outcome = code === undefined ? "ok" : code === "AccessDenied" ? "denied" : "failed";
  return { caller: "local", verb: call.member ?? "", resource: resourceOf(call), outcome, code, bytes };
}
