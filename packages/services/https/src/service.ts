/** The service. While it is off, masters watch one key and load nothing more. */
import { rm } from "node:fs/promises";
import type { NodeService, Revision, ServiceInstance, ServiceMethod } from "@revoada/fabric";
import { privateKey } from "@revoada/fabric/objects";
import { auditFields, keepWatching, Notifier, retry, waitAtMost, whenAborted } from "@revoada/utils";
import {
  gossipReadiness,
  type HttpsHost,
  isMaster,
  progressMs,
  serviceName,
  settingsKey,
  workDirectory,
} from "./host.ts";
import type { RunningHttps } from "./running.ts";

/** Enough to end lego and release the lease. A lost quorum must not hold up a restart. */
const stopMs = 1_500;

function methodOf(verb: "enable" | "disable" | "status" | "retry"): ServiceMethod<HttpsHost> {
  return {
    name: `https.${verb}`,
    audit: { input: auditFields("email", "host") },
    async answer(parameters, { host, signal }) {
      const { Commands } = await import("./commands.ts");
      return new Commands({ ...host, signal })[verb](parameters);
    },
  };
}

/** Runs `work` if the service is on. Ends it, and resolves, when the settings change or the node is no longer a master. */
async function untilChange(host: HttpsHost, work: (host: HttpsHost) => Promise<void>): Promise<void> {
  const end = new AbortController();
  const signal = AbortSignal.any([host.signal, end.signal]);
  const catalog = host.cluster.catalog();
  const start = privateKey(serviceName, Buffer.from(settingsKey));
  const unsubscribe = host.nodes.onChange(() => {
    if (!isMaster(host, host.node.id)) end.abort();
  });
  let working: Promise<void> | undefined;
  try {
    const { entries, revision } = await catalog.range({ start }, { consistency: "stale", signal: host.signal });
    const scoped = { ...host, signal };
    if (entries.length > 0) working = retry("cannot start automatic HTTPS", scoped, () => work(scoped));
    else gossipReadiness(host, "idle");
    for await (const { type } of catalog.watch({ start, fromRevision: (revision + 1) as Revision, progressMs, signal }))
      if (type !== "progress") break;
  } finally {
    unsubscribe();
    end.abort();
    await working;
  }
}

function create(): ServiceInstance<HttpsHost> {
  let running: RunningHttps | undefined;
  const work = async (host: HttpsHost): Promise<void> => {
    const settings = await new (await import("./store.ts")).Store(host).settings("stale");
    if (settings === undefined) return;
    running = new (await import("./running.ts")).RunningHttps(host, settings);
    await running.run();
    running = undefined;
  };
  const run = async (host: HttpsHost): Promise<void> => {
    const changed = new Notifier();
    whenAborted(
      host.signal,
      host.nodes.onChange(() => changed.notify()),
    );
    // A crash may have left keys there.
    await retry("cannot remove the files of lego", host, () =>
      rm(workDirectory(host), { recursive: true, force: true }),
    );
    await keepWatching("cannot watch the settings of automatic HTTPS", host, async () => {
      await changed.until(() => isMaster(host, host.node.id), host.signal);
      await untilChange(host, work);
    });
  };
  return {
    start(host) {
      const end = new AbortController();
      const ended = run({ ...host, logger: host.logger.child({ layer: serviceName }), signal: end.signal });
      return {
        async [Symbol.asyncDispose]() {
          end.abort();
          await waitAtMost(stopMs, ended, host);
        },
      };
    },
    methods: (["enable", "disable", "status", "retry"] as const).map(methodOf),
    status: () => running?.status(),
    problems: () => running?.problems() ?? [],
  };
}

/** Gets and renews the certificates of Ingresses, after `revoada https enable`. Give it to every node that may become a master. */
export function automaticHttps(): NodeService {
  return { name: serviceName, create };
}
