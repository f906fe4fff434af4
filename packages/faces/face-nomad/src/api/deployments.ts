import { flag, text, texts } from "../decode.ts";
import { fail, quote } from "../errors.ts";
import { blocking, checkedUuid, checkUuidPrefix, inNamespace, pageByCreation, sortedById } from "../http/query.ts";
import type { Request, Routes } from "../http/request.ts";
import {
  countDeployment,
  deploymentAllocations,
  evaluateDeployment,
  failDeployment,
  promote,
  setPaused,
  unhealthyDescription,
} from "../scheduler/deployments.ts";
import { setHealth } from "../scheduler/observe.ts";
import { type Deployment, isActive, served } from "../state/records.ts";
import type { State } from "../state/state.ts";
import { ownerKey } from "../state/tables.ts";
import type { Transaction } from "../state/transaction.ts";
import { allocationStub } from "./views.ts";

function find({ id, rights }: Request, state: State, capability = "read-job"): Deployment | undefined {
  const deployment = state.get("deployments", checkedUuid(id, "deployment"));
  if (deployment !== undefined) rights.requireIn(deployment.Namespace, capability);
  return deployment;
}

/** Changes an active deployment. `change` returns the version that the job was reverted to, if it was. */
async function act(
  request: Request,
  verb: string,
  change: (tx: Transaction, deployment: Deployment) => number | null | void,
): Promise<object> {
  const named = verb === "fail" ? request.id : request.body({ DeploymentID: text }).DeploymentID;
  if (named !== request.id) fail(400, named === "" ? "DeploymentID must be specified" : "Deployment ID does not match");
  const { result, index } = await request.commit("DeploymentStatusUpdate", (tx) => {
    const deployment = find(request, tx, "submit-job") ?? fail(500, "deployment not found");
    if (!isActive(deployment)) fail(500, `can't ${verb} terminal deployment`);
    return {
      RevertedJobVersion: change(tx, deployment) ?? null,
      EvalID: verb === "pause" ? "" : evaluateDeployment(tx, deployment),
    };
  });
  return { ...result, EvalCreateIndex: result.EvalID === "" ? 0 : index, DeploymentModifyIndex: index, Index: index };
}

function setAllocationHealth(request: Request): Promise<object> {
  const { HealthyAllocationIDs: healthy, UnhealthyAllocationIDs: unhealthy } = request.body({
    HealthyAllocationIDs: texts,
    UnhealthyAllocationIDs: texts,
  });
  if (healthy.length + unhealthy.length === 0) fail(500, "must specify at least one healthy/unhealthy allocation ID");
  return act(request, "set health of allocations for a", (tx, deployment) => {
    const atFault = [];
    for (const id of [...healthy, ...unhealthy]) {
      const allocation = tx.get("allocations", id) ?? fail(500, `unknown alloc ${quote(id)}`);
      const group = deployment.TaskGroups[allocation.TaskGroup];
      if (allocation.DeploymentID !== deployment.ID || group === undefined)
        fail(500, `alloc ${quote(id)} is not part of deployment ${quote(deployment.ID)}`);
      setHealth(tx, allocation, !unhealthy.includes(id));
      if (unhealthy.includes(id)) atFault.push(group);
    }
    tx.eventType = "DeploymentAllocHealth";
    countDeployment(tx, ownerKey(deployment));
    return atFault.length === 0 ? null : failDeployment(tx, deployment, unhealthyDescription, atFault);
  });
}

export const deploymentRoutes: Routes = {
  "GET /v1/deployments": blocking((request, state) => {
    checkUuidPrefix(request, "deployment");
    return pageByCreation(request, inNamespace(request, state.all("deployments"), "read-job"));
  }),
  "GET /v1/deployment/*": blocking((request, state) =>
    served(find(request, state) ?? fail(404, "deployment not found")),
  ),
  "GET /v1/deployment/allocations/*": blocking((request, state) => {
    const deployment = find(request, state);
    return deployment === undefined ? [] : sortedById(deploymentAllocations(state, deployment)).map(allocationStub);
  }),
  "PUT /v1/deployment/fail/*": (request) =>
    act(request, "fail", (tx, deployment) =>
      failDeployment(tx, deployment, "Deployment marked as failed", Object.values(deployment.TaskGroups)),
    ),
  "PUT /v1/deployment/pause/*": (request) => {
    const { Pause } = request.body({ Pause: flag });
    return act(request, Pause ? "pause" : "resume", (tx, deployment) => setPaused(tx, deployment, Pause));
  },
  "PUT /v1/deployment/promote/*": (request) => {
    const { All, Groups } = request.body({ All: flag, Groups: texts });
    return act(request, "promote", (tx, deployment) =>
      promote(tx, deployment, All ? Object.keys(deployment.TaskGroups) : Groups),
    );
  },
  "PUT /v1/deployment/unblock/*": (request) =>
    act(request, "unblock", () => fail(501, "multiregion deployments are not supported")),
  "PUT /v1/deployment/allocation-health/*": setAllocationHealth,
};
