import { once } from "node:events";
import { ignore } from "@revoada/utils";
import { etcdVersion } from "../core/limits.ts";
import { StatusError } from "../core/status.ts";
import type { Store } from "../store/store.ts";
import { isFull } from "./maintenance.ts";
import type { Method, StreamCall } from "./method.ts";

type Page = readonly [status: number, body: object | string];

const serving = 1;
const unknownService = 3;

/** The pages `/version`, `/health`, `/livez` and `/readyz`, which need no credential. */
export class Health {
  readonly #store: Store;
  /** Concurrent probes share a read. */
  readonly #checks = new Map<string, Promise<string>>();

  constructor(store: Store) {
    this.#store = store;
  }

  /** Undefined for any other path. */
  page(path: string, query: URLSearchParams): Promise<Page> | undefined {
    if (path === "/version") return Promise.resolve([200, { etcdserver: etcdVersion, etcdcluster: "3.5.0" }]);
    if (path !== "/health" && path !== "/livez" && path !== "/readyz") return undefined;
    const isLocal = path === "/livez" || query.get("serializable") === "true";
    const ignoresAlarm = path !== "/health" || query.getAll("exclude").includes("NOSPACE");
    return this.#problem(isLocal ? "stale" : "linearizable").then((problem) => {
      const reason = ignoresAlarm && problem.startsWith("ALARM") ? "" : problem;
      return [
        reason === "" ? 200 : 503,
        path === "/health" ? { health: String(reason === ""), reason } : `${reason || "ok"}\n`,
      ];
    });
  }

  /** Empty if there is none. */
  async #problem(consistency: "stale" | "linearizable"): Promise<string> {
    if (consistency === "linearizable" && this.#store.context.nodes.leader() === undefined) return "RAFT NO LEADER";
    const check =
      this.#checks.get(consistency) ??
      this.#store
        .status({ consistency })
        .then(
          (status) => (isFull(this.#store, status) ? "ALARM NOSPACE" : ""),
          ignore("etcd gives this reason for any error", "RANGE ERROR"),
        )
        .finally(() => this.#checks.delete(consistency));
    this.#checks.set(consistency, check);
    return check;
  }
}

/** gRPC's health service. As in etcd, it says only that the server runs. */
export const healthMethods: readonly Method[] = [
  {
    name: "grpc.health.v1.Health/Check",
    paths: [],
    types: ["Health", "HealthReply"],
    access: "probe",
    unary({ service }: { readonly service: string }) {
      if (service !== "") throw new StatusError("NotFound", "unknown service");
      return { status: serving };
    },
  },
  {
    name: "grpc.health.v1.Health/Watch",
    paths: [],
    types: ["Health", "HealthReply"],
    access: "probe",
    async stream(call: StreamCall<{ readonly service: string }>) {
      await call.send({ status: (await call.receive())?.service ? unknownService : serving });
      if (!call.signal.aborted) await once(call.signal, "abort");
    },
  },
];
