// Namespaces and node pools.
import { object, optional, struct, text, textMap, texts } from "../decode.ts";
import { errorList, fail, quote } from "../errors.ts";
import { blocking, inNamespace, page } from "../http/query.ts";
import type { Handler, Request, Routes } from "../http/request.ts";
import { isDnsLabel, region } from "../names.ts";
import { newRecord, type NodePool } from "../state/records.ts";
import type { State } from "../state/state.ts";
import { listJobs } from "./job-reads.ts";
import { listNodes } from "./nodes.ts";
import { withHash } from "./views.ts";

const maxDescriptionLength = 256;
const builtInPools = new Set(["all", "default"]);

function listVisible(table: "namespaces" | "pools", capability: string, type: "namespace" | "node_pool"): Handler {
  return blocking((request, state) => {
    const visible = state.all(table).filter(({ Name }) => request.rights.may(capability, type, Name));
    return page(request, visible, { name: ({ Name }) => Name, view: withHash });
  });
}

function fieldErrors(
  { Name, Description }: Pick<NodePool, "Name" | "Description">,
  pattern: RegExp,
  hint: string,
): string[] {
  return [
    ...(pattern.test(Name) ? [] : [`invalid name ${quote(Name)}${hint} ${pattern.source}`]),
    ...(Description.length > maxDescriptionLength ? [`description longer than ${maxDescriptionLength}`] : []),
  ];
}

/** Throws if any of the `uses` holds. */
function checkUnused(subject: string, uses: Readonly<Record<string, boolean>>): void {
  const errors = Object.keys(uses)
    .filter((use) => uses[use])
    .map((use) => `${subject} has ${use} in regions: [${region}]`);
  if (errors.length > 0) fail(500, errorList(errors));
}

async function putNamespace(request: Request): Promise<void> {
  request.rights.requireManagement();
  const { NodePoolConfiguration, ...given } = request.body({
    Name: text,
    Description: text,
    Quota: text,
    Meta: textMap,
    Capabilities: optional(struct({ EnabledTaskDrivers: texts, DisabledTaskDrivers: texts })),
    NodePoolConfiguration: optional(object),
  });
  if (request.id !== "" && request.id !== given.Name) fail(400, "Namespace name does not match request path");
  const errors = fieldErrors(given, /^[a-zA-Z0-9-]{1,128}$/, ". Must match regex");
  if (errors.length === 0 && !isDnsLabel(given.Name))
    errors.push(
      "the name must be a lower-case DNS label, because the pods of its jobs are in the Kubernetes namespace of the same name",
    );
  if (given.Quota !== "") errors.push("quotas are not supported");
  if (NodePoolConfiguration !== null) errors.push("node_pool_config is not supported");
  if (errors.length > 0) fail(500, `Invalid namespace ${quote(given.Name)}: ${errorList(errors)}`);
  await request.commit("", (tx) => tx.patch("namespaces", { ...given, ...newRecord }, given));
}

async function deleteNamespace(request: Request): Promise<void> {
  const { id: name, rights } = request;
  rights.requireManagement();
  if (name === "default") fail(500, "can not delete default namespace");
  await request.commit("", (tx) => {
    checkUnused(`namespace ${quote(name)}`, {
      "non-terminal jobs": tx.all("jobs").some((job) => job.Namespace === name && job.Status !== "dead"),
    });
    if (tx.all("variables").some(({ Namespace }) => Namespace === name))
      fail(
        500,
        `namespace ${quote(name)} contains at least one variable. All variables in namespace must be deleted before it can be deleted`,
      );
    tx.delete("namespaces", name);
  });
}

function readPool({ rights, id }: Request, state: State): NodePool {
  rights.require("read", "node_pool", id);
  return state.get("pools", id) ?? fail(404, "node pool not found");
}

async function putPool(request: Request): Promise<void> {
  const { SchedulerConfiguration, ...given } = request.body({
    Name: text,
    Description: text,
    Meta: textMap,
    SchedulerConfiguration: optional(object),
  });
  request.rights.require("write", "node_pool", given.Name);
  if (request.id !== "" && request.id !== given.Name) fail(400, "Node pool name does not match request path");
  const errors = fieldErrors(given, /^[a-zA-Z0-9-_]{1,128}$/, ", must match regex");
  if (SchedulerConfiguration !== null) errors.push("scheduler_config is not supported");
  if (errors.length > 0) fail(400, `invalid node pool ${quote(given.Name)}: ${errorList(errors)}`);
  if (builtInPools.has(given.Name)) fail(400, `modifying node pool ${quote(given.Name)} is not allowed`);
  await request.commit("NodePoolUpserted", (tx) => tx.patch("pools", { ...given, ...newRecord }, given));
}

async function deletePool(request: Request): Promise<void> {
  const { id: name, rights } = request;
  rights.require("delete", "node_pool", name);
  await request.commit("NodePoolDeleted", (tx) => {
    checkUnused(`node pool ${quote(name)}`, {
      "non-terminal jobs": tx.all("jobs").some((job) => job.NodePool === name && job.Status !== "dead"),
      nodes: tx.all("nodes").some((node) => node.NodePool === name),
    });
    if (builtInPools.has(name)) fail(500, `deleting node pool ${quote(name)} is not allowed`);
    if (tx.get("pools", name) === undefined) fail(500, `node pool ${name} not found`);
    tx.delete("pools", name);
  });
}

export const namespaceRoutes: Routes = {
  "GET /v1/namespaces": listVisible("namespaces", "any", "namespace"),
  "GET /v1/namespace/*": blocking(({ rights, id }, state) => {
    rights.requireIn(id, "any");
    return withHash(
      state.get("namespaces", id || fail(400, "Missing Namespace Name")) ?? fail(404, "Namespace not found"),
    );
  }),
  "PUT /v1/namespace": putNamespace,
  "PUT /v1/namespace/*": putNamespace,
  "DELETE /v1/namespace/*": deleteNamespace,
  "GET /v1/node/pools": listVisible("pools", "read", "node_pool"),
  "GET /v1/node/pool/*": blocking((request, state) => withHash(readPool(request, state))),
  "GET /v1/node/pool/*/nodes": blocking((request, state) => {
    request.rights.require("read", "node_pool", request.id);
    return listNodes(
      request,
      state.all("nodes").filter((node) => [node.NodePool, "all"].includes(request.id)),
    );
  }),
  "GET /v1/node/pool/*/jobs": blocking((request, state) => {
    request.rights.require("read", "node_pool", request.id);
    return listJobs(
      request,
      state,
      inNamespace(request, state.all("jobs"), "list-jobs").filter((job) => job.NodePool === request.id),
    );
  }),
  "PUT /v1/node/pools": putPool,
  "PUT /v1/node/pool/*": putPool,
  "DELETE /v1/node/pool/*": deletePool,
};
