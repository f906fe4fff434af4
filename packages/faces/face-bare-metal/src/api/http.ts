import { hash, timingSafeEqual } from "node:crypto";
import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import type { Auditor, AuditOutcome } from "@revoada/fabric";
import type { Log } from "../log-file.ts";
import { dispatcher, type Report } from "./dispatch.ts";
import { Fault, faultOf } from "./fault.ts";
import { logOf } from "./logs.ts";
import { type Api, supervisorMethods } from "./methods.ts";
import { formatFault, formatResult, parseCall } from "./xml-rpc.ts";

const maxBodyBytes = 1024 * 1024;
const followBacklogBytes = 1024;

/** Without a caller, the request came through the socket. */
type ApiListener = (request: IncomingMessage, response: ServerResponse, caller?: string) => void;

/** Serves `/RPC2`, and `/logtail` and `/mainlogtail` for `supervisorctl tail -f`. */
export function apiListener(api: Api): ApiListener {
  const dispatch = dispatcher(supervisorMethods(api));
  const handle = async (request: IncomingMessage, response: ServerResponse, report: Report): Promise<void> => {
    const [path = ""] = (request.url ?? "").split("?");
    if (!path.startsWith("/RPC2")) {
      const log = findLog(api, decodeURIComponent(path));
      if (log !== undefined) report({ verb: request.method ?? "", resource: path, outcome: "ok" });
      return follow(log, response);
    }
    const length = Number(request.headers["content-length"]);
    if (request.method !== "POST" || Number.isNaN(length))
      return reply(response, 400, "expected a POST with a Content-Length");
    if (length > maxBodyBytes) return reply(response, 413, `the request is larger than ${maxBodyBytes} bytes`);
    const body = await dispatch(parseCall(await text(request)), report).then(formatResult, (error: unknown) =>
      formatFault(faultOf(error)),
    );
    reply(response, 200, body, "text/xml");
  };
  return (request, response, caller = "local") => {
    const from = request.socket.remoteAddress;
    const bytes = Number(request.headers["content-length"]) || undefined;
    let isReported = false;
    const report: Report = (event) => {
      isReported = true;
      api.context.audit?.record({ ...event, caller, from, bytes, revision: api.table.informer.revision });
    };
    void handle(request, response, report)
      .catch((error: Error) => {
        if (response.headersSent) response.destroy();
        else reply(response, error instanceof Fault ? 404 : 400, error.message);
      })
      .then(
        () =>
          isReported || report({ verb: request.method ?? "", outcome: "failed", code: String(response.statusCode) }),
      );
  };
}

/** Requires HTTP basic authentication. `password` is plain text, or `{SHA}` and its SHA-1 hash, as in supervisord. */
export function withPassword(
  listener: ApiListener,
  username: string,
  password: string,
  audit: Auditor | undefined,
): RequestListener {
  const digest = (user: string, passwordHash: string): Buffer => hash("sha256", `${user}:${passwordHash}`, "buffer");
  const expected = digest(username, /^\{SHA\}(.*)/.exec(password)?.[1]?.toLowerCase() ?? hash("sha1", password));
  return (request, response) => {
    const encoded = /^Basic (.+)/i.exec(request.headers.authorization ?? "")?.[1] ?? "";
    const [user = "", given = ""] = Buffer.from(encoded, "base64").toString().split(/:(.*)/s);
    const refuse = (status: number, message: string, outcome: AuditOutcome, caller?: string): void => {
      audit?.record({
        caller,
        from: request.socket.remoteAddress,
        verb: request.method ?? "",
        outcome,
        code: String(status),
      });
      reply(response, status, message);
    };
    if (!timingSafeEqual(digest(user, hash("sha1", given)), expected)) {
      response.setHeader("WWW-Authenticate", 'Basic realm="default"');
      return refuse(401, "Unauthorized", "unauthenticated");
    }
    // A browser adds cached credentials to the requests of any web page.
    if (request.headers.origin !== undefined)
      return refuse(403, "requests from web pages are not allowed", "denied", username);
    return listener(request, response, username);
  };
}

function findLog({ context, table, mainLog }: Api, path: string): Log | undefined {
  if (path === "/mainlogtail") return mainLog;
  const [, name, channel] = /^\/logtail\/([^/]+)(?:\/(stdout|stderr))?$/.exec(path) ?? [];
  return name === undefined ? undefined : logOf(context, table.named(name), channel === "stderr" ? channel : "stdout");
}

async function follow(log: Log | undefined, response: ServerResponse): Promise<void> {
  if (log === undefined) return reply(response, 404, "Not Found");
  const closed = new AbortController();
  response.once("close", () => closed.abort());
  response.writeHead(200, { "Content-Type": "text/plain;charset=utf-8", "X-Accel-Buffering": "no" }).flushHeaders();
  await pipeline(log.follow(followBacklogBytes, closed.signal), response);
}

function reply(response: ServerResponse, status: number, body: string, type: string = "text/plain"): void {
  response.writeHead(status, { "Content-Type": type, "Content-Length": Buffer.byteLength(body) }).end(body);
}
