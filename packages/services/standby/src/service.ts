import { existsSync } from "node:fs";
import { join } from "node:path";
import {
  type MethodAudit,
  type ServiceHost,
  type ServiceInstance,
  type ServiceMethod,
  type VolumeMounter,
} from "@revoada/fabric";
import { standbyKey } from "@revoada/pod-host/internal/keys";
import { auditedName, fieldOf, ignore, joinWords, retry, whenAborted } from "@revoada/utils";
import { untilFirstUse } from "./first-use.ts";
import { historiesKey } from "./history.ts";
import { standbyFolder, type StandbyOptions } from "./options.ts";
import { controlProtocol, copyProtocol, digestProtocol, pointProtocol } from "./protocol.ts";
import { reportsKey } from "./reports.ts";
import type { RunningStandby } from "./running.ts";
import { unmountPools } from "./unmount.ts";

/** Longer than the wait for the last changes. */
const stepTimeoutMs = 60_000;

/** One run of the service on one node. It loads the rest of the package on first use. */
export class StandbyService {
  readonly #options: StandbyOptions;
  readonly #host = Promise.withResolvers<ServiceHost>();
  readonly #end = new AbortController();
  #loading: Promise<RunningStandby> | undefined;
  #running: RunningStandby | undefined;

  constructor(options: StandbyOptions) {
    this.#options = options;
  }

  async mounter(): Promise<VolumeMounter> {
    return (await this.#load()).mounter;
  }

  /** `onStart` gets the node before anything runs. */
  instance(onStart: (host: ServiceHost) => void): ServiceInstance {
    const load = (): Promise<RunningStandby> => this.#load();
    return {
      start: (host) => {
        onStart(host);
        return this.#start({ ...host, logger: host.logger.child({ layer: "standby" }), signal: this.#end.signal });
      },
      offers: [
        reportsKey.offer(async (...call) => (await load()).node.peers.reports(...call)),
        historiesKey.offer({
          list: async (...call) => (await load()).listPoints(...call),
          take: async (...call) => (await load()).takePoint(...call),
          open: async (...call) => (await load()).openPoint(...call),
          checkRollback: async (...call) => (await load()).checkRollback(...call),
          rollBack: async (...call) => (await load()).rollBack(...call),
        }),
        standbyKey.offer({
          describe: async (id) => (await load()).describe(id),
          requireRoom: async (...call) => (await load()).requireRoom(...call),
          restoredPools: async () => (await load()).restoredPools(),
          snapshot: async (id) => (await load()).snapshot(id),
          openPoint: async (...call) => (await load()).openPoint(...call),
          async *move(...call) {
            yield* (await load()).move(...call);
          },
        }),
      ],
      methods: [
        ...(["failover", "convert", "discard", "verify"] as const).map((verb) => methodOf(verb, load)),
        ...historyMethods(load),
      ],
      status: () => this.#running?.status(),
      problems: () => this.#running?.node.problems() ?? [],
      beforeLeave: async () => this.#running?.beforeLeave(),
      beforeStop: async (reason) => (reason === "stopped" ? this.#running?.beforeStop() : undefined),
      afterLeave: async () => {
        await this.#stop();
        await unmountPools((await this.#host.promise).directory);
      },
      stepTimeoutMs,
    };
  }

  #start(host: ServiceHost): AsyncDisposable {
    const { transport, signal } = host;
    this.#host.resolve(host);
    const withdrawals = [
      transport.handle(controlProtocol, {
        onRequest: async (payload, { peer }) => (await this.#load()).node.answer(payload, peer),
        onMessage: (payload) => this.#running?.node.hear(payload),
      }),
      ...[copyProtocol, pointProtocol].map((protocol) =>
        transport.handle(protocol, { onStream: async (stream) => (await this.#load()).node.holders.serve(stream) }),
      ),
      transport.handle(digestProtocol, {
        onStream: async (stream) => (await this.#load()).node.holders.serveDigests(stream),
      }),
    ];
    for (const withdraw of withdrawals) whenAborted(signal, withdraw);
    void retry("failed to start standby volumes", host, async () => {
      if (!existsSync(join(host.directory, standbyFolder))) await untilFirstUse(host);
      await this.#load();
    });
    return { [Symbol.asyncDispose]: () => this.#stop() };
  }

  async #stop(): Promise<void> {
    this.#end.abort();
    await this.#loading?.catch(ignore("the caller of the load gets its error"));
    await this.#running?.stopped();
  }

  async #load(): Promise<RunningStandby> {
    const host = await this.#host.promise;
    host.signal.throwIfAborted();
    this.#loading ??= import("./running.ts").then((module) => module.RunningStandby.start(host, this.#options));
    try {
      this.#running = await this.#loading;
      return this.#running;
    } catch (error) {
      this.#loading = undefined;
      throw error;
    }
  }
}

function methodOf(
  verb: "failover" | "convert" | "discard" | "verify",
  load: () => Promise<RunningStandby>,
): ServiceMethod {
  const subjectOf = (order: unknown): string | undefined =>
    joinWords([auditedName(fieldOf(order, "claim")), fieldOf(order, "class"), fieldOf(order, "pool")]);
  return {
    name: `volume.${verb}`,
    audit: { input: (order) => ({ resource: subjectOf(order) }) },
    async *stream(parameters, { signal }) {
      yield* (await load())[verb](parameters, signal);
    },
  };
}

function historyMethods(load: () => Promise<RunningStandby>): readonly ServiceMethod[] {
  const audit: MethodAudit = {
    input(order) {
      const to = fieldOf(order, "to");
      const target = typeof to === "number" ? `to point ${to}` : undefined;
      const mode = fieldOf(order, "dryRun") === true ? "(dry run)" : undefined;
      return { resource: joinWords([auditedName(fieldOf(order, "claim")), target, mode]) };
    },
  };
  return [
    {
      name: "volume.history",
      audit,
      answer: async (order, { signal }) => (await load()).requestHistory(order, signal),
    },
    { name: "volume.snapshot", audit, answer: async (order, { signal }) => (await load()).requestPoint(order, signal) },
    {
      name: "volume.rollback",
      audit,
      async *stream(order, { signal }) {
        yield* (await load()).requestRollback(order, signal);
      },
    },
  ];
}
