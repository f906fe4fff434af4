// The operator and system endpoints, and the answers for the parts of Nomad that Revoada lacks.
import { flag, struct, textOr } from "../decode.ts";
import { fail } from "../errors.ts";
import { blocking, queryMeta } from "../http/query.ts";
import type { Request, Routes } from "../http/request.ts";
import { formatUuid, nomadVersion, region } from "../names.ts";
import { collectGarbage } from "../scheduler/garbage.ts";
import { schedulerConfig } from "../state/defaults.ts";
import { deriveJob } from "../state/derive.ts";
import { commitIndex } from "../state/records.ts";
import { jobKey, ownerKey } from "../state/tables.ts";
import type { Transaction } from "../state/transaction.ts";
import { addressOf, serversOf } from "./agent.ts";

function servers({ api, rights }: Request): readonly { readonly Healthy: boolean }[] {
  rights.require("read", "operator");
  return serversOf(api).map((node) => ({
    ID: formatUuid(node.id),
    Node: `${node.name}.${region}`,
    Name: `${node.name}.${region}`,
    Address: addressOf(node),
    Leader: node.id === api.context.nodes.leader(),
    Voter: true,
    RaftProtocol: "3",
    Version: nomadVersion,
    Healthy: node.isAlive,
    SerfStatus: node.isAlive ? "alive" : "failed",
  }));
}

function serverHealth(request: Request): object {
  const Servers = servers(request);
  const alive = Servers.filter(({ Healthy }) => Healthy).length;
  if (alive < Servers.length) request.response.statusCode = 429;
  return {
    Healthy: alive === Servers.length,
    FailureTolerance: Math.max(0, alive - Math.floor(Servers.length / 2) - 1),
    Servers,
  };
}

async function configureScheduler(request: Request): Promise<object> {
  request.rights.require("write", "operator");
  const given = request.body({
    SchedulerAlgorithm: textOr("binpack"),
    MemoryOversubscriptionEnabled: flag,
    RejectJobRegistration: flag,
    PauseEvalBroker: flag,
    PreemptionConfig: struct({
      SystemSchedulerEnabled: flag,
      SysBatchSchedulerEnabled: flag,
      BatchSchedulerEnabled: flag,
      ServiceSchedulerEnabled: flag,
    }),
  });
  if (!["binpack", "spread"].includes(given.SchedulerAlgorithm))
    fail(400, `invalid scheduler algorithm: ${given.SchedulerAlgorithm}`);
  const expected = request.number("cas", "Error parsing cas value: strconv.ParseUint");
  const { result: Updated, index } = await request.commit("", (tx) => {
    const current = schedulerConfig(tx);
    if (expected !== undefined && expected !== current.ModifyIndex) return false;
    tx.patch("scheduler", current, { ...given, ModifyIndex: commitIndex });
    return true;
  });
  return { Updated, Index: index };
}

/** Runs `change` for every job, including purged ones that still have records. */
async function forEveryJob(request: Request, change: (tx: Transaction, key: string) => void): Promise<void> {
  request.rights.requireManagement();
  const { state } = request.api.store;
  const keys = new Set([
    ...state.all("versions").map(jobKey),
    ...[...state.all("evaluations"), ...state.all("deployments")].map(ownerKey),
  ]);
  for (const key of keys) await request.commitAll("", (tx) => change(tx, key));
}

const unsupported: Readonly<Record<string, string>> = {
  "/v1/agent/join": 'joining through this API is not supported: use "revoada up --join"',
  "/v1/agent/force-leave": 'removing a server through this API is not supported: use "revoada node remove"',
  "/v1/operator/raft/peer": 'removing a server through this API is not supported: use "revoada node remove"',
  "/v1/operator/snapshot": 'Nomad snapshots are not supported: use "revoada snapshot"',
  "/v1/operator/autopilot/configuration": "autopilot is not supported: the cluster's strategy decides who votes",
  "/v1/operator/keyring/*": "the keyring is not supported: variables are encrypted like all Secrets of the cluster",
  "/v1/agent/monitor": "streaming the agent's log is not supported",
  "/v1/acl/auth-method*": "auth methods are not supported",
  "/v1/acl/binding-rule*": "binding rules are not supported",
  "/v1/quota*": "Nomad Enterprise only endpoint",
  "/v1/sentinel/*": "Nomad Enterprise only endpoint",
  "/v1/recommendation*": "Nomad Enterprise only endpoint",
  "/v1/volume/*": "registering CSI volumes is not supported: create a PersistentVolumeClaim, and name it as the source",
};

export const operatorRoutes: Routes = {
  ...Object.fromEntries(
    Object.entries(unsupported).flatMap(([path, reason]) =>
      ["GET", "PUT", "DELETE"].map((method) => [`${method} ${path}`, () => fail(501, reason)]),
    ),
  ),
  "GET /v1/volumes": blocking(() => []),
  "GET /v1/plugins": blocking(() => []),
  "GET /v1/volume/*": () => fail(404, "volume not found"),
  "GET /v1/plugin/*": () => fail(404, "plugin not found"),
  "GET /v1/operator/license": ({ response }) => void response.writeHead(204),
  "GET /v1/operator/raft/configuration": (request) => ({
    Servers: servers(request),
    Index: request.api.context.nodes.formation().generation,
  }),
  "GET /v1/operator/autopilot/health": serverHealth,
  "GET /v1/operator/scheduler/configuration": blocking(({ rights }, state) => {
    rights.require("read", "operator");
    return { SchedulerConfig: schedulerConfig(state), ...queryMeta(state.index()) };
  }),
  "PUT /v1/operator/scheduler/configuration": configureScheduler,
  "PUT /v1/system/gc": (request) => forEveryJob(request, (tx, key) => collectGarbage(tx, key, true)),
  "PUT /v1/system/reconcile/summaries": (request) => forEveryJob(request, deriveJob),
};
