// The event stream is read from the catalog's history, so it is the same on every node and needs no buffer of its own.
import { type CatalogObject, isFabricError, type ObjectChange, type Revision } from "@revoada/fabric";
import { sleep } from "@revoada/utils";
import { changedRef } from "@revoada/workload/controller";
import { denied, type Rights } from "../acl/authorize.ts";
import { fail } from "../errors.ts";
import type { Request, Routes } from "../http/request.ts";
import { served } from "../state/records.ts";
import { decodeRow } from "../state/row-shapes.ts";
import type { State } from "../state/state.ts";
import { lastCommitRef, type Rows, schemas, type TableName, tableOf } from "../state/tables.ts";
import { allocationResources, jobView, nodeView } from "./views.ts";

interface Subject {
  readonly Key: string;
  readonly Namespace?: string;
  readonly FilterKeys?: readonly string[];
  readonly payload: object;
}

interface Topic<Row> {
  readonly name: string;
  /** The event types of a write and a deletion. By default a write has the type of its transaction, and a deletion is silent. */
  readonly put?: string;
  readonly delete?: string;
  subject(row: Row, state: State): Subject;
}

interface Event extends Omit<Subject, "payload" | "FilterKeys"> {
  readonly Topic: string;
  readonly Type: string;
  readonly FilterKeys: readonly string[] | null;
  readonly Index: number;
  readonly Payload: object;
}

const heartbeatMs = 10_000;
/** A stream has no use for progress, which would wake it after every write of another face. */
const progressMs = 60_000;
/** How far back a stream without an index starts. */
const replayedRevisions = 100;

const topics: { readonly [Name in TableName]?: Topic<Rows[Name]> } = {
  jobs: { name: "Job", subject: (job) => ({ Key: job.ID, Namespace: job.Namespace, payload: jobView(job) }) },
  allocations: {
    name: "Allocation",
    subject: (row, state) => ({
      Key: row.ID,
      Namespace: row.Namespace,
      FilterKeys: [row.JobID, row.DeploymentID],
      payload: { ...served(row), ...allocationResources(row, state.get("versions", row.versionId)) },
    }),
  },
  evaluations: {
    name: "Evaluation",
    subject: (row) => ({
      Key: row.ID,
      Namespace: row.Namespace,
      FilterKeys: [row.JobID, row.DeploymentID ?? ""],
      payload: row,
    }),
  },
  deployments: {
    name: "Deployment",
    subject: (row) => ({ Key: row.ID, Namespace: row.Namespace, FilterKeys: [row.JobID], payload: served(row) }),
  },
  services: {
    name: "Service",
    put: "ServiceRegistration",
    delete: "ServiceDeregistration",
    subject: (row) => ({
      Key: row.ID,
      Namespace: row.Namespace,
      FilterKeys: [row.JobID, row.ServiceName],
      payload: row,
    }),
  },
  nodes: { name: "Node", delete: "NodeDeregistration", subject: (node) => ({ Key: node.ID, payload: nodeView(node) }) },
  pools: {
    name: "NodePool",
    put: "NodePoolUpserted",
    delete: "NodePoolDeleted",
    subject: (pool) => ({ Key: pool.Name, payload: pool }),
  },
  policies: {
    name: "ACLPolicy",
    put: "ACLPolicyUpserted",
    delete: "ACLPolicyDeleted",
    subject: (policy) => ({ Key: policy.Name, payload: policy }),
  },
  roles: {
    name: "ACLRole",
    put: "ACLRoleUpserted",
    delete: "ACLRoleDeleted",
    subject: (role) => ({ Key: role.ID, FilterKeys: [role.Name], payload: role }),
  },
  tokens: {
    name: "ACLToken",
    put: "ACLTokenUpserted",
    delete: "ACLTokenDeleted",
    subject: (token) => ({ Key: token.AccessorID, payload: { ...token, SecretID: "" } }),
  },
};

function subjectOf<Name extends TableName>(table: Name, object: CatalogObject, state: State): Subject | undefined {
  const topic: Topic<Rows[Name]> | undefined = topics[table];
  try {
    return topic?.subject(decodeRow(table, object), state);
  } catch {
    // The controller reports a damaged record.
    return undefined;
  }
}

function eventsOf(
  changes: readonly ObjectChange[],
  Index: number,
  state: State,
  isWanted: (topic: string) => boolean,
): readonly Event[] {
  const commit = changes.find(
    (change) => changedRef(change).kind === lastCommitRef.kind && changedRef(change).group === lastCommitRef.group,
  );
  if (commit?.type !== "put") return [];
  const commitType = commit.object.value["eventType"] as string;
  return changes.flatMap((change) => {
    const table = tableOf(changedRef(change));
    const topic = table && topics[table];
    const object = change.type === "put" ? change.object : change.previous;
    if (!topic || !object || !isWanted(topic.name)) return [];
    const type = topic[change.type] ?? (change.type === "put" ? commitType : "");
    const subject = type === "" ? undefined : subjectOf(table, object, state);
    if (subject === undefined) return [];
    const { Key, Namespace = "", FilterKeys = null, payload } = subject;
    // Nomad applies a plan and completes its evaluation in two steps, and clients look for both.
    const types = table === "evaluations" && type === "PlanResult" ? [type, "EvaluationUpdated"] : [type];
    return types.map((Type) => ({
      Topic: topic.name,
      Type,
      Key,
      Namespace,
      FilterKeys,
      Index,
      Payload: { [topic.name]: payload },
    }));
  });
}

function maySee(rights: Rights, topic: string, namespace: string): boolean {
  if (["Job", "Allocation", "Evaluation", "Deployment", "Service"].includes(topic))
    return rights.may("read-job", "namespace", namespace);
  return topic === "Node" ? rights.may("read", "node") : rights.isManagement;
}

class Subscription {
  readonly #request: Request;
  readonly #filters: readonly { readonly topic: string; readonly key: string }[];

  constructor(request: Request) {
    this.#request = request;
    this.#filters = (request.query.has("topic") ? request.query.getAll("topic") : ["*"]).map((text) => {
      const [topic = "", key = "*", ...rest] = text.split(":");
      return rest.length === 0
        ? { topic, key }
        : fail(400, `Invalid topic query: error parsing topics: Invalid key value pair for topic, topic: ${text}`);
    });
    this.#authorize();
  }

  /** Streams from `index` on or, like Nomad, from the oldest index that is left. */
  async stream(index: number): Promise<void> {
    const { api, signal, namespace } = this.#request;
    const { context, store } = api;
    const fromRevision = (await oldestReadable(this.#request, index)) as Revision;
    const matching = (name: string): readonly string[] =>
      this.#filters.filter(({ topic }) => topic === "*" || topic === name).map(({ key }) => key);
    const within = [lastCommitRef, ...Object.values(schemas)].map(({ group = "", kind }) => ({ group, kind }));
    for await (const batch of context.objects.watch({}, { fromRevision, signal, within, progressMs })) {
      if (batch.type !== "changes") continue;
      await store.synced(batch.revision);
      const rights = this.#authorize();
      const Events = eventsOf(batch.changes, batch.revision, store.state, (name) => matching(name).length > 0).filter(
        ({ Topic: name, Key, FilterKeys, Namespace = "" }) =>
          (Namespace === "" || [Namespace, "*"].includes(namespace)) &&
          maySee(rights, name, Namespace) &&
          matching(name).some((key) => key === "*" || key === Key || FilterKeys?.includes(key)),
      );
      if (Events.length > 0) await this.#request.send(`${JSON.stringify({ Index: batch.revision, Events })}\n`);
    }
  }

  #authorize(): Rights {
    const { rights, namespace } = this.#request;
    return this.#filters.every(({ topic }) => maySee(rights, topic, namespace)) ? rights : denied();
  }
}

/** The first revision from `index` on that has not been compacted, found by bisection. */
async function oldestReadable({ api: { context, store } }: Request, index: number): Promise<number> {
  let low = Math.min(index, store.revision + 1);
  let high = store.revision + 1;
  for (let probe = low; low < high; probe = Math.floor((low + high) / 2)) {
    try {
      await context.objects.list(lastCommitRef, { revision: Math.max(1, probe - 1) as Revision, consistency: "stale" });
      high = probe;
    } catch (error) {
      if (!isFabricError(error, "CATALOG_COMPACTED")) throw error;
      low = probe + 1;
    }
  }
  return low;
}

async function sendHeartbeats({ response, signal, api }: Request): Promise<void> {
  while (!signal.aborted && !response.writableEnded) {
    if (!response.writableNeedDrain) response.write("{}\n");
    await sleep(heartbeatMs, { clock: api.context.clock, signal });
  }
}

export const eventRoutes: Routes = {
  "GET /v1/event/stream": async (request) => {
    const index =
      request.number("index", "Unable to parse index: strconv.Atoi") ||
      Math.max(1, request.api.store.revision - replayedRevisions);
    const subscription = new Subscription(request);
    request.response.writeHead(200, { "Content-Type": "application/json", "Cache-Control": "no-cache" });
    request.audit();
    void sendHeartbeats(request);
    await subscription.stream(index);
  },
};
