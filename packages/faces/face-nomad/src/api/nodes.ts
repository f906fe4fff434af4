import type { NodeId } from "@revoada/fabric";
import { providerPrefix } from "@revoada/workload/internal/objects";
import { flag, integer, map, omit, optional, struct, text, textMap } from "../decode.ts";
import { fail, quote } from "../errors.ts";
import { blocking, checkedUuid, checkUuidPrefix, page, sortedById } from "../http/query.ts";
import type { Request, Routes } from "../http/request.ts";
import { formatUuid } from "../names.ts";
import { endDrain } from "../scheduler/drain.ts";
import { evaluate } from "../scheduler/jobs.ts";
import {
  addNodeEvent,
  clientId,
  metaPrefix,
  setEligible,
  syncNode,
  underPrefix,
  withPrefix,
} from "../scheduler/nodes.ts";
import { isInScope } from "../scheduler/placement.ts";
import type { ClientNode } from "../state/records.ts";
import type { State } from "../state/state.ts";
import { jobKey, ownerKey } from "../state/tables.ts";
import type { Transaction } from "../state/transaction.ts";
import { isoTime, toMs } from "../time.ts";
import { allocationView, nodeResources, nodeStub, nodeView } from "./views.ts";

/** Nomad's id of a member. */
export function clientIdOf({ store }: Request["api"], member: { readonly id: NodeId; readonly name: string }): string {
  const source = store.state.get("kubeNodes", member.name);
  return source?.spec?.providerID === `${providerPrefix}${member.id}` ? clientId(source) : formatUuid(member.id);
}

/** The cluster's id of a node that Nomad knows as `nodeId`. */
export function memberId({ api }: Request, nodeId: string): NodeId {
  return (
    api.context.nodes.list().find((member) => clientIdOf(api, member) === nodeId)?.id ?? fail(404, "No path to node")
  );
}

/** The node that `node_id` names, or the one that serves the request. */
export function requestedNode(request: Request, id: string = request.param("node_id")): ClientNode {
  const { store, context } = request.api;
  return store.state.get("nodes", id || clientIdOf(request.api, context.node)) ?? fail(404, `Unknown node ${id}`);
}

export function listNodes(request: Request, nodes: readonly ClientNode[]): readonly object[] {
  request.rights.require("read", "node");
  checkUuidPrefix(request, "node");
  const view = (node: ClientNode): object => ({
    ...nodeStub(node),
    ...(request.flag("resources") ? nodeResources(node) : {}),
    ...(request.flag("os") ? { Attributes: { "os.name": node.Attributes["os.name"] } } : {}),
  });
  return page(request, nodes, { name: ({ ID }) => ID, view });
}

function readNode({ rights, id, message, api }: Request, state: State): object {
  rights.require("read", "node");
  const node = state.get("nodes", checkedUuid(id, "node")) ?? fail(404, "node not found");
  // Clients connect to `HTTPAddr` for logs and exec. Any node that serves the API forwards those.
  return { ...nodeView(node), HTTPAddr: message.headers.host ?? "", TLSEnabled: api.settings.tls };
}

/** Evaluates the system jobs and the jobs that have allocations on a node. */
function evaluateNode(tx: Transaction, node: ClientNode): readonly string[] {
  const allocations = tx
    .by("allocations", "node", node.ID)
    .flatMap((one) => tx.get("jobs", ownerKey(one)) ?? tx.get("versions", one.versionId) ?? []);
  const jobs = [...tx.all("jobs").filter((job) => job.Type === "system" && isInScope(job, node)), ...allocations];
  return [...new Map(jobs.map((job) => [jobKey(job), job])).values()].flatMap((job) =>
    tx.isFull ? [] : evaluate(tx, job, "node-update", { NodeID: node.ID }),
  );
}

/** `change` returns true if jobs should be evaluated for the node. */
async function updateNode(
  request: Request,
  eventType: string,
  change: (tx: Transaction, node: ClientNode) => boolean,
): Promise<object> {
  request.rights.require("write", "node");
  const { result: EvalIDs, index } = await request.commit(eventType, (tx) => {
    const node = tx.get("nodes", checkedUuid(request.id, "node")) ?? fail(500, "node not found");
    return change(tx, node) ? evaluateNode(tx, node) : null;
  });
  return { EvalIDs, EvalCreateIndex: EvalIDs?.length ? index : 0, NodeModifyIndex: index, Index: index };
}

function setEligibility(request: Request): Promise<object> {
  const { Eligibility } = request.body({ Eligibility: text });
  const isEligible = Eligibility === "eligible";
  if (!isEligible && Eligibility !== "ineligible") fail(500, `invalid scheduling eligibility ${quote(Eligibility)}`);
  return updateNode(request, "NodeEligibility", (tx, node) => {
    if (isEligible && node.DrainStrategy !== null)
      fail(500, "can not set node's scheduling eligibility to eligible while it is draining");
    if (node.SchedulingEligibility === Eligibility) return false;
    setEligible(tx, node, isEligible);
    addNodeEvent(tx, node, "Cluster", `Node marked as ${Eligibility} for scheduling`);
    return isEligible;
  });
}

function drain(request: Request): Promise<object> {
  const { DrainSpec, MarkEligible, Meta } = request.body({
    DrainSpec: optional(struct({ Deadline: integer, IgnoreSystemJobs: flag })),
    MarkEligible: flag,
    Meta: textMap,
  });
  return updateNode(request, "NodeDrain", (tx, node) => {
    if (DrainSpec === null) {
      if (node.DrainStrategy !== null) endDrain(tx, node, "canceled");
      if (MarkEligible) setEligible(tx, node, true);
      return MarkEligible;
    }
    const StartedAt = node.DrainStrategy?.StartedAt ?? isoTime(tx.nowMs);
    tx.patch("nodes", node, {
      // A deadline of 0 means none, and a negative one means now.
      DrainStrategy: {
        ...DrainSpec,
        StartedAt,
        ForceDeadline: DrainSpec.Deadline === 0 ? null : isoTime(tx.nowMs + toMs(DrainSpec.Deadline)),
      },
      LastDrain: {
        StartedAt,
        UpdatedAt: isoTime(tx.nowMs),
        Status: "draining",
        AccessorID: request.rights.token?.AccessorID ?? "",
        Meta,
      },
    });
    setEligible(tx, node, false);
    addNodeEvent(
      tx,
      node,
      "Drain",
      node.DrainStrategy === null ? "Node drain strategy set" : "Node drain strategy updated",
    );
    return false;
  });
}

/** Labels of the Node object are its static metadata; annotations are the dynamic part. */
function metadataOf({ api }: Request, { Name, Meta }: ClientNode): object {
  const { labels, annotations } = api.store.state.get("kubeNodes", Name)?.metadata ?? {};
  return { Meta, Dynamic: underPrefix(metaPrefix, annotations), Static: underPrefix(metaPrefix, labels) };
}

async function applyMetadata(request: Request): Promise<object> {
  request.rights.require("write", "node");
  const { Meta, NodeID } = request.body({ Meta: map(optional(text)), NodeID: text });
  const keys = Object.keys(Meta);
  const invalid = keys.find((key) => !/^[A-Za-z]([\w.-]{0,61}[A-Za-z0-9])?$/.test(key));
  if (keys.length === 0) fail(400, "missing required Meta object");
  if (invalid !== undefined)
    fail(400, `${quote(invalid)} is invalid; metadata keys must be valid dotted hcl identifiers`);
  const { ID, Name } = requestedNode(request, request.param("node_id") || NodeID);
  const added = withPrefix(
    metaPrefix,
    Object.fromEntries(Object.entries(Meta).flatMap(([key, value]) => (value === null ? [] : [[key, value]]))),
  );
  await request.commit("NodeRegistration", (tx) => {
    const source = tx.get("kubeNodes", Name) ?? fail(500, "node not found");
    const annotations = {
      ...omit(source.metadata.annotations ?? {}, ...keys.map((key) => metaPrefix + key)),
      ...added,
    };
    syncNode(tx, tx.patch("kubeNodes", source, { metadata: { ...source.metadata, annotations } }));
  });
  return metadataOf(request, requestedNode(request, ID));
}

export const nodeRoutes: Routes = {
  "GET /v1/nodes": blocking((request, state) => listNodes(request, state.all("nodes"))),
  "GET /v1/node/*": blocking(readNode),
  "GET /v1/node/*/allocations": blocking(({ rights, id }, state) => {
    rights.require("read", "node");
    const allocations = state
      .by("allocations", "node", id)
      .filter(({ Namespace }) => rights.may("read-job", "namespace", Namespace));
    return sortedById(allocations).map((allocation) => allocationView(state, allocation));
  }),
  "PUT /v1/node/*/eligibility": setEligibility,
  "PUT /v1/node/*/drain": drain,
  "PUT /v1/node/*/evaluate": (request) => updateNode(request, "EvaluationUpdated", () => true),
  // A purged Nomad client may register again. A removed member may not, so this is left to the operator.
  "PUT /v1/node/*/purge": (request) =>
    updateNode(request, "", (_, { Name }) =>
      fail(501, `purging a node is not supported: use "revoada node remove ${Name}"`),
    ),
  "GET /v1/client/metadata": (request) => {
    request.rights.require("read", "node");
    return metadataOf(request, requestedNode(request));
  },
  "PUT /v1/client/metadata": applyMetadata,
};
