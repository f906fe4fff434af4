import type { ServedFaceContext } from "@revoada/fabric";
import { messageOf, parseAddress } from "@revoada/utils";
import { askAgent, kubeletPort, metricsFact, nodePages } from "@revoada/workload/internal/controller";
import { badRequest, methodNotAllowed, notFound, StatusError } from "../api/status.ts";
import { resourceName } from "../kinds/kind.ts";
import { targetOf } from "./proxy.ts";
import type { ResourceCall } from "./resources.ts";

/** Serves `nodes/proxy` through the node's agent, so it needs neither the node's port nor a quorum. */
export async function serveNodeProxy(
  { exchange, info, kind }: ResourceCall,
  context: ServedFaceContext,
): Promise<void> {
  if (info.verb !== "get") throw methodNotAllowed();
  const { name, port } = targetOf(info.name);
  const node = context.nodes.list().find((one) => one.name === name);
  if (node === undefined) throw notFound(resourceName(kind), name);
  if (port !== "" && ![kubeletPort, parseAddress(node.facts.get(metricsFact) ?? "")?.port].includes(Number(port)))
    throw badRequest(`nodes/proxy reaches the metrics of a node, and not its port ${port}`);
  const path = `/${info.rest.filter(Boolean).join("/")}`;
  const page = nodePages.get(path);
  if (page === undefined) throw new StatusError(404, "NotFound", `a node serves ${[...nodePages.keys()].join(", ")}`);
  const unavailable = (reason: string): StatusError =>
    new StatusError(503, "ServiceUnavailable", `node ${name}: ${reason}`);
  if (!node.isAlive) throw unavailable("it is down");
  const body = await askAgent(context, node.id, { verb: "metrics", path }).catch((error: unknown) => {
    throw unavailable(messageOf(error));
  });
  exchange.setHeader("x-content-type-options", "nosniff");
  exchange.sendText(200, body, page.type);
}
