import { hash, timingSafeEqual } from "node:crypto";
import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import type { Log } from "../log-file.ts";
import { dispatcher } from "./dispatch.ts";
import { Fault, faultOf } from "./fault.ts";
import { logOf } from "./logs.ts";
import { type Api, supervisorMethods } from "./methods.ts";
import { formatFault, formatResult, parseCall } from "./xml-rpc.ts";

const maxBodyBytes = 1024 * 1024;
const followBacklogBytes = 1024;

/** Serves `/RPC2`, and `/logtail` and `/mainlogtail` for `supervisorctl tail -f`. */
export function apiListener(api: Api): RequestListener {
  const dispatch = dispatcher(supervisorMethods(api));
  const handle = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const [path = ""] = (request.url ?? "").split("?");
    if (!path.startsWith("/RPC2")) return follow(findLog(api, decodeURIComponent(path)), response);
    const length = Number(request.headers["content-length"]);
    if (request.method !== "POST" || Number.isNaN(length))
      return reply(response, 400, "expected a POST with a Content-Length");
    if (length > maxBodyBytes) return reply(response, 413, `the request is larger than ${maxBodyBytes} bytes`);
    const body = await dispatch(parseCall(await text(request))).then(formatResult, (error: unknown) =>
      formatFault(faultOf(error)),
    );
    reply(response, 200, body, "text/xml");
  };
  return (request, response) => {
    handle(request, response).catch((error: Error) => {
      if (response.headersSent) response.destroy();
      else reply(response, error instanceof Fault ? 404 : 400, error.message);
    });
  };
}

/** Requires HTTP basic authentication. `password` is plain text, or `{SHA}` and its SHA-1 hash, as in supervisord. */
export function withPassword(listener: RequestListener, username: string, password: string): RequestListener {
  const digest = (user: string, passwordHash: string): Buffer => hash("sha256", `${user}:${passwordHash}`, "buffer");
  const expected = digest(username, /^\{SHA\}(.*)/.exec(password)?.[1]?.toLowerCase() ?? hash("sha1", password));
  return (request, response) => {
    const encoded = /^Basic (.+)/i.exec(request.headers.authorization ?? "")?.[1] ?? "";
    const [user = "", given = ""] = Buffer.from(encoded, "base64").toString().split(/:(.*)/s);
    if (!timingSafeEqual(digest(user, hash("sha1", given)), expected))
      return reply(response.setHeader("WWW-Authenticate", 'Basic realm="default"'), 401, "Unauthorized");
    // A browser adds cached credentials to the requests of any web page.
    if (request.headers.origin !== undefined) return reply(response, 403, "requests from web pages are not allowed");
    return listener(request, response);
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
