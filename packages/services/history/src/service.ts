/** The service. It works on the leader, which needs no lease, and loads the rest of the package once there is a project. */
import { appPointKey } from "@revoada/backup/internal/service";
import type { NodeService, ServiceHost, ServiceInstance } from "@revoada/fabric";
import { keepWatching, Notifier, sleep, whenAborted } from "@revoada/utils";
import { untilFirstUse } from "./first-use.ts";
import { type HistoryHost, serviceName } from "./host.ts";

type Host = HistoryHost & Pick<ServiceHost, "cluster">;

/** A new leader has the repair of the cluster to do first. */
const leadMs = 1_000;

async function serve(host: HistoryHost): Promise<void> {
  await sleep(leadMs, host);
  await untilFirstUse(host);
  const { runController } = await import("./controller.ts");
  await runController(host);
}

async function serveAsLeader(host: Host, changed: Notifier): Promise<void> {
  const leads = (): boolean => {
    const { role, quorum } = host.cluster.replica().consensus.status();
    return role === "leader" && quorum;
  };
  await changed.until(leads, host.signal);
  const end = new AbortController();
  const signal = AbortSignal.any([end.signal, host.signal]);
  try {
    await Promise.race([serve({ ...host, signal }), changed.until(() => !leads(), signal)]);
  } finally {
    end.abort();
  }
}

function start(given: Host): AsyncDisposable {
  const end = new AbortController();
  const host = { ...given, logger: given.logger.child({ layer: serviceName }), signal: end.signal };
  const changed = new Notifier();
  whenAborted(
    end.signal,
    host.cluster.replica().consensus.onChange(() => changed.notify()),
  );
  host.cluster.gossip().set(serviceName, "1");
  void keepWatching("cannot keep the history of apps", host, () => serveAsLeader(host, changed));
  return { [Symbol.asyncDispose]: async () => end.abort() };
}

function create(): ServiceInstance {
  const started = Promise.withResolvers<ServiceHost>();
  return {
    start(host) {
      started.resolve(host);
      return start(host);
    },
    offers: [
      appPointKey.offer(async (claim, point, signal) =>
        (await import("./app-point.ts")).readAppPoint({ ...(await started.promise), signal }, claim, point),
      ),
    ],
  };
}

/** Serves the kinds `AppHistory` and `HistoryRequest`, for `revoada compose history` and `rollback`. Give it to every node. */
export function appHistories(): NodeService {
  return { name: serviceName, create };
}
