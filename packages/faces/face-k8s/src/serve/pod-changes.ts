import { judgeEviction } from "@revoada/workload/internal/controller";
import { timestamp } from "@revoada/workload/internal/objects";
import { type LabelSelector, matchesLabels } from "@revoada/workload/objects";
import { negotiate } from "../api/accept.ts";
import { at, copy, isMap, type Json, type KubeObject, listAt, mapAt, textAt, typed } from "../api/object.ts";
import { deleteOptions } from "../api/options.ts";
import { badRequest, conflict, StatusError } from "../api/status.ts";
import { builtinKind } from "../kinds/builtin.ts";
import { type ResourceCall, type ResourceDependencies, targetOf, writeOptionsOf } from "./resources.ts";

const evictionType = { group: "policy", version: "v1", kind: "Eviction" };
const done = { kind: "Status", apiVersion: "v1", metadata: {}, status: "Success", code: 201 };

/** Binds an unscheduled pod to a node. */
export async function bindPod(
  call: ResourceCall,
  name: string,
  binding: Json,
  parts: ResourceDependencies,
): Promise<void> {
  const { exchange } = call;
  const format = negotiate(exchange.header("accept"));
  const options = writeOptionsOf(call, "CreateOptions");
  const node = textAt(binding, "target", "name");
  if (node === "") throw badRequest("binding.target.name is required");
  const kind = textAt(binding, "target", "kind");
  if (kind !== "" && kind !== "Node") throw badRequest(`invalid binding target kind ${kind}: must be Node`);
  const bind = (current: KubeObject): KubeObject => {
    const refuse = (why: string): StatusError => conflict({ group: "", resource: "pods/binding" }, name, why);
    if (current.metadata.deletionTimestamp !== undefined)
      throw refuse(`pod ${name} is being deleted, cannot be assigned to a host`);
    const assigned = textAt(current, "spec", "nodeName");
    if (assigned !== "") throw refuse(`pod ${name} is already assigned to node ${JSON.stringify(assigned)}`);
    if (listAt(current, "spec", "schedulingGates").length > 0)
      throw refuse(`pod ${name} has non-empty .spec.schedulingGates`);
    const next = copy(current);
    next["spec"] = { ...mapAt(next, "spec"), nodeName: node };
    const conditions = listAt(next, "status", "conditions").filter((one) => textAt(one, "type") !== "PodScheduled");
    const scheduled = {
      type: "PodScheduled",
      status: "True",
      lastProbeTime: null,
      lastTransitionTime: timestamp(parts.nowMs()),
    };
    next["status"] = { ...mapAt(next, "status"), conditions: [...conditions, scheduled] };
    next.metadata.annotations = {
      ...next.metadata.annotations,
      ...(mapAt(binding, "metadata", "annotations") as Record<string, string>),
    };
    if (Object.keys(next.metadata.annotations).length === 0) delete next.metadata.annotations;
    return next;
  };
  const target = { ...targetOf(call), name, subresource: "binding" };
  await parts.admission.reviewCreation(target, { ...binding, apiVersion: "v1", kind: "Binding" }, options.isDryRun);
  await parts.writer.update(target, bind, options);
  exchange.send(201, done, format);
}

/** Tells a Job's `podFailurePolicy` that the pod ends by an eviction, and not by a fault of its own. */
function disrupted(pod: KubeObject, nowMs: number): KubeObject {
  const type = "DisruptionTarget";
  const others = listAt(pod, "status", "conditions").filter((one) => textAt(one, "type") !== type);
  const condition = {
    ...{ type, status: "True", reason: "EvictionByEvictionAPI", message: "Eviction API: evicting" },
    ...{ lastProbeTime: null, lastTransitionTime: timestamp(nowMs) },
  };
  return { ...pod, status: { ...mapAt(pod, "status"), conditions: [...others, condition] } };
}

/** Deletes pods unless their disruption budgets forbid it. */
export async function evictPod(call: ResourceCall, parts: ResourceDependencies): Promise<void> {
  const { exchange, info, kind } = call;
  const format = negotiate(exchange.header("accept"));
  const eviction = await parts.reader.plain(exchange, evictionType, "policy/v1beta1");
  const named = textAt(eviction, "metadata", "name");
  if (named !== "" && named !== info.name)
    throw badRequest(
      `name in URL does not match name in Eviction object: ${JSON.stringify(named)} != ${JSON.stringify(info.name)}`,
    );
  const found = await parts.store.require(kind, info, exchange.signal);
  const given = isMap(eviction["deleteOptions"]) ? eviction["deleteOptions"] : {};
  const dryRun = [...exchange.query.getAll("dryRun"), ...listAt(given, "dryRun").map(String)];
  const options = deleteOptions(new URLSearchParams(), { ...given, dryRun });
  exchange.isDryRun = options.isDryRun;
  const object = { apiVersion: "policy/v1", kind: "Eviction", deleteOptions: given };
  await parts.admission.reviewCreation(targetOf(call), object, options.isDryRun);
  const phase = textAt(found, "status", "phase");
  const isRunning = phase !== "Succeeded" && phase !== "Failed" && phase !== "Pending";
  if (isRunning && found.metadata.deletionTimestamp === undefined)
    await takeFromBudget(call, parts, found, options.isDryRun);
  // A pod without a grace period would go before the controllers see why, and its replacement would resolve its tags anew.
  const hasImages = listAt(found, "status", "containerStatuses").some((one) => textAt(one, "imageID") !== "");
  const isInstant =
    options.gracePeriodSeconds === undefined && at(found, "spec", "terminationGracePeriodSeconds") === 0;
  const grace = hasImages && isInstant ? { gracePeriodSeconds: 1 } : {};
  await parts.writer.delete(targetOf(call), { ...options, ...grace }, (pod) => disrupted(pod, parts.nowMs()));
  exchange.send(201, done, format);
}

/** Decrements the budget with a compare, so that concurrent evictions cannot exceed it. */
async function takeFromBudget(
  call: ResourceCall,
  parts: ResourceDependencies,
  pod: KubeObject,
  isDryRun: boolean,
): Promise<void> {
  const budgets = builtinKind("policy", "PodDisruptionBudget");
  const { signal } = call.exchange;
  const { objects } = await parts.store.list(budgets, signal, call.info.namespace);
  const own = objects.filter(({ object }) =>
    matchesLabels(at(object, "spec", "selector") as LabelSelector | undefined, pod.metadata.labels),
  );
  if (own.length > 1)
    throw new StatusError(
      500,
      "InternalError",
      "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.",
    );
  const [budget] = own;
  if (budget === undefined) return;
  const target = {
    ...targetOf(call),
    kind: budgets,
    name: budget.object.metadata.name as string,
    subresource: "status",
  };
  const options = { isDryRun, fieldManager: "eviction", fieldValidation: "Ignore" as const, force: false };
  await parts.writer.update(target, (current) => taken(current, pod, parts.nowMs()), options);
}

function taken(budget: KubeObject, pod: KubeObject, nowMs: number): KubeObject {
  const verdict = judgeEviction(typed(budget), typed(pod), nowMs);
  if (verdict.isGranted) return copy(verdict.budget as unknown as KubeObject);
  const causes = [{ reason: "DisruptionBudget", message: verdict.message }];
  const refusal = "Cannot evict pod as it would violate the pod's disruption budget.";
  throw new StatusError(429, "TooManyRequests", refusal, { causes });
}
