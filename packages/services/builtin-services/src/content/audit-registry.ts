import type { IncomingMessage, RequestListener } from "node:http";
import type { Auditor } from "@revoada/fabric";
import { outcomeOf } from "@revoada/host/internal/service";

/** Records the requests of an image registry. `callers` has those whose token was checked, without a name if it was invalid. */
export function auditRegistry(
  auditor: Auditor,
  callers: WeakMap<IncomingMessage, string | undefined>,
): RequestListener {
  return (request, response) => {
    const { method: verb = "", url = "", headers, socket } = request;
    const from = socket.remoteAddress;
    response.once("close", () => {
      // The pulls of the node's runtime, and the challenge that precedes every login.
      if (!callers.has(request) && (verb === "GET" || verb === "HEAD")) return;
      const caller = callers.get(request);
      const status = response.headersSent ? response.statusCode : undefined;
      auditor.record({
        caller,
        from,
        verb,
        resource: URL.parse(url, "http://registry")?.pathname,
        outcome: outcomeOf(status, caller !== undefined),
        code: status?.toString(),
        bytes: Number(headers["content-length"]) || undefined,
      });
    });
  };
}
