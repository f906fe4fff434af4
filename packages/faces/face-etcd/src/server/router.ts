import type { Auditor, ServedFaceContext } from "@revoada/fabric";
import type { Health } from "../api/health.ts";
import type { Method } from "../api/method.ts";
import { capacityOf } from "../core/limits.ts";
import { StatusError, statusOf } from "../core/status.ts";
import { hostOf, isLoopback, type Settings } from "../settings.ts";
import type { Exchange } from "../wire/exchange.ts";
import { GatewayProtocol } from "../wire/gateway.ts";
import { GrpcProtocol } from "../wire/grpc.ts";
import { Outbox } from "../wire/outbox.ts";
import { messageType } from "../wire/schema.ts";
import { type Route, ServerCall } from "./call.ts";
import type { Calls } from "./calls.ts";

/**
 * A web page can post to loopback, also with the browser's client certificate, and can point a name of its own there. Browsers send `Origin` with
 * every POST. They use HTTP/2 only with TLS, where the certificate does not fit a foreign name.
 */
function browserRefusal(
  { headers: { origin, host } }: Exchange,
  { auth, names, advertise }: Settings,
): StatusError | undefined {
  if (origin !== undefined) return new StatusError("PermissionDenied", "revoada: requests of web pages are refused");
  if (auth || host === undefined) return undefined;
  const name = hostOf(`http://${host}`);
  if (isLoopback(name) || names.includes(name) || (advertise !== undefined && name === hostOf(advertise)))
    return undefined;
  return new StatusError("PermissionDenied", `revoada: the host ${name} is neither loopback nor in the setting names`);
}

function unknownPath(path: string, isGrpc: boolean): StatusError {
  if (isGrpc) return new StatusError("Unimplemented", `unknown method ${path}`);
  if (path.startsWith("/v2/")) return new StatusError("NotFound", "revoada: the v2 API is not offered; use v3");
  return new StatusError(
    "NotFound",
    path === "/metrics" ? "revoada: metrics are on the node's admin port" : "Not Found",
  );
}

/** The log limits the rate of only this outcome. Under another, strangers could push its records out. */
function markingStrangers(audit: Auditor): Auditor {
  return {
    record: (event) => audit.record(event.caller === undefined ? { ...event, outcome: "unauthenticated" } : event),
  };
}

/** Returns the handler of all requests. */
export function router(
  given: ServedFaceContext,
  settings: Settings,
  { methods, calls, health }: { readonly methods: readonly Method[]; readonly calls: Calls; readonly health: Health },
): (exchange: Exchange) => void {
  const context = settings.auth && given.audit ? { ...given, audit: markingStrangers(given.audit) } : given;
  const outbox = new Outbox(capacityOf(context).unsentBytes);
  const grpcRoutes = new Map<string, Route>();
  const jsonRoutes = new Map<string, Route>();
  for (const method of methods) {
    const request = messageType(method.types[0]);
    const reply = messageType(method.types[1]);
    const route = { method, verb: method.name.replace(/.*\//, ""), request, reply };
    grpcRoutes.set(`/${method.name}`, route);
    for (const path of method.paths) jsonRoutes.set(`/v3/${path}`, route).set(`/v3beta/${path}`, route);
  }
  return (exchange) => {
    const isGrpc =
      "respondEmpty" in exchange && exchange.headers["content-type"]?.startsWith("application/grpc") === true;
    const protocol = isGrpc ? new GrpcProtocol(exchange, outbox) : new GatewayProtocol(exchange, outbox);
    const [path = "", query] = isGrpc ? [exchange.path] : exchange.path.split("?", 2);
    const route = (isGrpc ? grpcRoutes : jsonRoutes).get(path);
    const refusal = browserRefusal(exchange, settings);
    if (refusal === undefined && route !== undefined && exchange.method === "POST")
      return void calls.serve(new ServerCall(context, route, exchange, protocol));
    if (refusal === undefined && protocol instanceof GatewayProtocol) {
      const page = health.page(path, new URLSearchParams(query));
      if (page !== undefined)
        return void page.then(
          ([status, body]) => protocol.answer(status, body),
          (error: unknown) => protocol.end(statusOf(error)),
        );
    }
    const error =
      refusal ?? (route ? new StatusError("Unimplemented", "Method Not Allowed") : unknownPath(path, isGrpc));
    protocol.end(error);
    const outcome = refusal === undefined ? "failed" : "unauthenticated";
    context.audit?.record({
      from: exchange.socket.remoteAddress,
      verb: exchange.method,
      resource: path,
      outcome,
      code: error.status,
    });
  };
}
