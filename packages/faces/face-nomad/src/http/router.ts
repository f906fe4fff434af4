import { unescape } from "node:querystring";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { isFabricError } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import { denied } from "../acl/authorize.ts";
import type { Rule } from "../acl/policy.ts";
import { aclRoutes } from "../api/acl.ts";
import { agentRoutes } from "../api/agent.ts";
import { allocationRoutes } from "../api/allocations.ts";
import { clientRoutes } from "../api/client.ts";
import { deploymentRoutes } from "../api/deployments.ts";
import { evaluationRoutes } from "../api/evaluations.ts";
import { eventRoutes } from "../api/events.ts";
import { execRoutes } from "../api/exec.ts";
import { fileRoutes } from "../api/files.ts";
import { jobReadRoutes } from "../api/job-reads.ts";
import { jobWriteRoutes } from "../api/job-writes.ts";
import { namespaceRoutes } from "../api/namespaces.ts";
import { nodeRoutes } from "../api/nodes.ts";
import { operatorRoutes } from "../api/operator.ts";
import { scalingRoutes } from "../api/scaling.ts";
import { searchRoutes } from "../api/search.ts";
import { serviceRoutes } from "../api/services.ts";
import { variableRoutes } from "../api/variables.ts";
import { ApiError, fail } from "../errors.ts";
import { region } from "../names.ts";
import type { Handler, Request, Routes } from "./request.ts";

const routes: Routes = {
  ...aclRoutes,
  ...agentRoutes,
  ...allocationRoutes,
  ...clientRoutes,
  ...deploymentRoutes,
  ...evaluationRoutes,
  ...eventRoutes,
  ...execRoutes,
  ...fileRoutes,
  ...jobReadRoutes,
  ...jobWriteRoutes,
  ...namespaceRoutes,
  ...nodeRoutes,
  ...operatorRoutes,
  ...scalingRoutes,
  ...searchRoutes,
  ...serviceRoutes,
  ...variableRoutes,
};

/** Longest first, so that `/v1/job/X/summary` is not taken for a job named `X/summary`. */
const patterns = [...new Set(Object.keys(routes).map((key) => key.replace(/^\w+ /, "")))]
  .sort((a, b) => b.length - a.length)
  .map((path) => ({ path, expression: new RegExp(`^${path.replace("*", "(.*)")}$`) }));
const patternsBySection = Map.groupBy(patterns, ({ path }) => sectionOf(path));

/** Tells most routes apart without their expressions. No pattern has a `*` this early. */
function sectionOf(path: string): string {
  return path.startsWith("/v1/") ? path.slice(0, "/v1/job".length) : "";
}

/** Served from local state, even without a quorum. */
const localPaths = /^\/(v1\/(agent|status|regions|metrics|jobs\/parse)|ui|$)/;
const corsPaths = /^\/v1\/(vars?|client\/(fs|stats|allocation|metadata))(\/|$)/;

/** What a write needs at least, for the routes that find the name to authorize in their body. The first match counts. */
const leastRights: readonly (readonly [RegExp, Rule["type"], capability?: string])[] = [
  [/^\/v1\/(jobs$|deployment\/)/, "namespace", "submit-job"],
  [/^\/v1\/validate\//, "namespace", "read-job"],
  [/^\/v1\/job\//, "namespace"],
  [/^\/v1\/node\/pool/, "node_pool"],
  [/^\/v1\/node\//, "node", "write"],
];
/** The only write that needs no token has a secret at most. */
const maxBootstrapBytes = 4_096;

/** Reads the body of a write, unless the caller would be refused whatever it holds. */
async function receiveAuthorized(request: Request): Promise<void> {
  if (request.path === "/v1/acl/bootstrap") return request.receiveBody(maxBootstrapBytes);
  const [, type, capability] = leastRights.find(([pattern]) => pattern.test(request.path)) ?? [];
  if (!request.rights.mayAnywhere(type, capability)) denied();
  return request.receiveBody();
}

function route(request: Request): Handler {
  const { method = "" } = request.message;
  const candidates = patternsBySection.get(sectionOf(request.path));
  const { path, expression } = candidates?.find((pattern) => pattern.expression.test(request.path)) ?? fail(404, "");
  request.id = unescape(expression.exec(request.path)?.[1] ?? "");
  return routes[`${method.replace("POST", "PUT")} ${path}` as keyof Routes] ?? fail(405, "Invalid method");
}

/** Allows cross-origin reads where Nomad does. A web page cannot write or open a WebSocket unless it has a token. */
function checkOrigin({ message: { method, headers }, path, response, api }: Request): void {
  if (headers.origin === undefined) return;
  const isRead = (method === "GET" || method === "OPTIONS") && headers.upgrade === undefined;
  if (!isRead && !api.settings.acl && URL.parse(headers.origin)?.host !== headers.host)
    fail(403, "cross-origin writes require access control");
  if (!corsPaths.test(path)) return;
  response.setHeader("Access-Control-Allow-Origin", "*").setHeader("Vary", "Accept-Encoding, Origin");
  if (method !== "OPTIONS") return;
  response.setHeader("Access-Control-Allow-Methods", "GET");
  response.setHeader("Access-Control-Allow-Headers", headers["access-control-request-headers"] ?? "");
  response.writeHead(204);
}

async function dispatch(request: Request): Promise<unknown> {
  const { message, query, path, api } = request;
  checkOrigin(request);
  if (request.response.headersSent) return undefined;
  if (path.startsWith("/v1/acl/") && !api.settings.acl) fail(400, "ACL support disabled");
  const handler = route(request);
  if (!["", region].includes(request.param("region"))) fail(500, "No path to region");
  if (!["", "true", "false"].includes(request.param("stale")))
    fail(400, `Expect \`true\` or \`false\` for \`stale\` query string parameter, got ${request.param("stale")}`);
  const mayBeStale = message.method === "GET" && query.has("stale") && request.flag("stale", true);
  if (!mayBeStale && !localPaths.test(path)) await api.catchUp();
  if (message.method !== "GET") await receiveAuthorized(request);
  return handler(request);
}

async function respond(request: Request, contentType: string, body: string): Promise<void> {
  const { message, response } = request;
  request.audit(response.statusCode, Buffer.byteLength(body));
  const isCompressed = body !== "" && /\bgzip\b(?!;q=0(\.0*)?(,|$))/.test(message.headers["accept-encoding"] ?? "");
  if (body !== "") response.setHeader("Content-Type", contentType);
  if (isCompressed) response.setHeader("Content-Encoding", "gzip");
  response.end(isCompressed ? await promisify(gzip)(body) : body);
}

function statusOf(error: unknown): number {
  if (error instanceof ApiError) return error.status;
  return isFabricError(error, "CATALOG_TOO_LARGE", "FORMAT_BUDGET_EXCEEDED") ? 413 : 500;
}

/** Answers one request. Never rejects. */
export async function serve(request: Request): Promise<void> {
  const { response, query, path, api } = request;
  response.setHeader("Vary", "Accept-Encoding");
  try {
    const value = await dispatch(request);
    const isPretty = query.has("pretty") && query.get("pretty") !== "0";
    if (value === undefined) response.end();
    else
      await respond(
        request,
        "application/json",
        isPretty ? `${JSON.stringify(value, null, 4)}\n` : JSON.stringify(value),
      );
    request.audit();
  } catch (error) {
    request.audit(statusOf(error));
    if (!isFabricError(error) && !request.signal.aborted) api.context.logger.error("request failed", { path, error });
    if (response.headersSent) return void response.destroy();
    response.statusCode = statusOf(error);
    const prefix = isFabricError(error, "RAFT_NO_QUORUM") ? "No cluster leader: " : "";
    await respond(request, "text/plain; charset=utf-8", prefix + messageOf(error));
  }
}
