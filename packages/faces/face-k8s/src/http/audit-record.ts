import type { Auditor, AuditOutcome } from "@revoada/fabric";
import { anonymous } from "@revoada/workload/internal/controller";
import { revisionOfVersion } from "../api/resource-version.ts";
import type { Exchange } from "./exchange.ts";

/** `resource.group/subresource namespace/name`. The query holds the command of an exec, and a proxied path may hold anything. */
function resourceOf({ info, subject, isDryRun }: Exchange): string {
  if (info.type === "path") return info.path;
  const { resource, group, subresource, namespace } = info;
  const name = info.name || subject?.name || "*";
  const kind = `${resource}${group && `.${group}`}${subresource && `/${subresource}`}`;
  return `${kind} ${namespace && resource !== "namespaces" ? `${namespace}/` : ""}${name}${isDryRun ? " (dry run)" : ""}`;
}

function outcomeOf(status: number, isKnown: boolean): AuditOutcome {
  if (status < 400) return "ok";
  if (!isKnown) return "unauthenticated";
  return status === 403 ? "denied" : "failed";
}

/** Returns a function that passes the request to the node's audit log at its first call. */
export function auditRecorder(auditor: Auditor, exchange: Exchange): (status: number) => void {
  const from = exchange.request.socket.remoteAddress;
  let isRecorded = false;
  return (status) => {
    const { info, subject, response } = exchange;
    const [caller, as] = exchange.userNames;
    const isKnown = caller !== undefined && caller !== anonymous.name;
    // Probes, and the version.
    if (isRecorded || (!isKnown && info.type === "path" && status < 400)) return;
    isRecorded = true;
    // A dry run may echo the version that the client sent.
    const version = exchange.isDryRun ? undefined : subject?.resourceVersion;
    auditor.record({
      caller,
      as,
      from,
      verb: info.verb,
      resource: resourceOf(exchange),
      outcome: outcomeOf(status, isKnown),
      code: String(status),
      revision: subject?.revision ?? (revisionOfVersion(version) || undefined),
      bytes: Number(exchange.header("content-length")) || Number(response.getHeader("content-length")) || undefined,
    });
  };
}
