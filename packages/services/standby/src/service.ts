/** The service. It loads the rest of the package at the first use: a claim, a pool on disk, a command or a peer's request. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { ServiceHost, ServiceMethod, ServiceOffer, VolumeMounter } from "@revoada/fabric";
import { standbyKey } from "@revoada/pod-host/internal/keys";
import type { CallHandler, ServiceDefinition } from "@revoada/service-kit";
import { ignore, whenAborted } from "@revoada/utils";
import { untilFirstUse } from "./first-use.ts";
import { historiesKey } from "./history.ts";
import {
  volumeConvert,
  volumeDiscard,
  volumeFailover,
  volumeHistory,
  volumeRollback,
  volumeSnapshot,
  volumeVerify,
} from "./methods.ts";
import { standbyFolder, type StandbyOptions } from "./options.ts";
import { controlProtocol, copyProtocol, digestProtocol, peerCall, pointProtocol } from "./protocol.ts";
import { reportsKey } from "./reports.ts";
import type { RunningStandby } from "./running.ts";
import { unmountPools } from "./unmount.ts";

/** Longer than the wait for the last changes. */
const stepTimeoutMs = 60_000;

type Load = () => Promise<RunningStandby>;

/** Starts a node's holders at most once, and stops them. */
class LazyStandby implements AsyncDisposable {
  running: RunningStandby | undefined;
  readonly #started: Promise<ServiceHost>;
  readonly #options: StandbyOptions;
  /** Replaces the host's signal, because the holders also end after a leave, while the service still runs. */
  readonly #end = new AbortController();
  #loading: Promise<RunningStandby> | undefined;

  constructor(started: Promise<ServiceHost>, options: StandbyOptions) {
    this.#started = started;
    this.#options = options;
  }

  /** False on a node that has never used the service, and so need not load it. */
  async hasPools(): Promise<boolean> {
    return existsSync(join((await this.#started).directory, standbyFolder));
  }

  async load(): Promise<RunningStandby> {
    const host = await this.#started;
    const { signal } = this.#end;
    signal.throwIfAborted();
    this.#loading ??= import("./running.ts").then((module) =>
      module.RunningStandby.start({ ...host, signal }, this.#options),
    );
    try {
      this.running = await this.#loading;
      return this.running;
    } catch (error) {
      this.#loading = undefined;
      throw error;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#end.abort();
    await this.#loading?.catch(ignore("the caller of the load gets its error"));
    await this.running?.stopped();
  }
}

function callsOf(standby: LazyStandby): readonly CallHandler[] {
  const holders = async () => (await standby.load()).node.holders;
  return [
    peerCall.handle(async (request) => (await holders()).answer(request)),
    { protocol: controlProtocol, bind: () => ({ onMessage: (payload) => standby.running?.node.hear(payload) }) },
    ...[copyProtocol, pointProtocol].map((protocol): CallHandler => ({
      protocol,
      bind: () => ({ onStream: async (stream) => (await holders()).serve(stream) }),
    })),
    {
      protocol: digestProtocol,
      bind: () => ({ onStream: async (stream) => (await holders()).serveDigests(stream) }),
    },
  ];
}

function methodsOf(load: Load): readonly ServiceMethod[] {
  return [
    volumeFailover.handle(async function* (order, { signal }) {
      yield await (await load()).failOver(order, signal);
    }),
    volumeConvert.handle(async function* (order, { signal }) {
      yield* (await load()).convert(order, signal);
    }),
    volumeDiscard.handle(async function* (order, { signal }) {
      yield await (await load()).discard(order, signal);
    }),
    volumeVerify.handle(async function* ({ claim }, { signal }) {
      yield* (await load()).verify(claim, signal);
    }),
    volumeHistory.handle(async ({ claim }, { signal }) => (await load()).listPoints(claim, signal)),
    volumeSnapshot.handle(async ({ claim, note }, { signal }) =>
      (await load()).takePoint(claim, { reason: "manual", note }, signal),
    ),
    volumeRollback.handle(async function* (request, { signal }) {
      yield* (await load()).requestRollback(request, signal);
    }),
  ];
}

function offersOf(load: Load, standby: LazyStandby): readonly ServiceOffer[] {
  return [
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
      poolUsage: async () => ((await standby.hasPools()) ? (await load()).poolUsage() : []),
      requireRoom: async (...call) => (await load()).requireRoom(...call),
      restoredPools: async () => (await load()).restoredPools(),
      snapshot: async (id) => (await load()).snapshot(id),
      openPoint: async (...call) => (await load()).openPoint(...call),
      async *move(...call) {
        yield* (await load()).move(...call);
      },
    }),
  ];
}

/** One run of the service on one node. While it lasts, `mounters` has an entry under the node's name. */
export function standbyService(
  started: Promise<ServiceHost>,
  options: StandbyOptions,
  mounters: Map<string, () => Promise<VolumeMounter>>,
): ServiceDefinition {
  const standby = new LazyStandby(started, options);
  const load: Load = () => standby.load();
  return {
    start({ node, signal }) {
      mounters.set(node.name, async () => (await load()).mounter);
      whenAborted(signal, () => mounters.delete(node.name));
      return standby;
    },
    async run(host) {
      if (!(await standby.hasPools())) await untilFirstUse(host);
      if (!host.signal.aborted) await load();
    },
    failureMessage: "failed to start standby volumes",
    calls: callsOf(standby),
    methods: methodsOf(load),
    offers: offersOf(load, standby),
    status: () => standby.running?.status(),
    problems: () => standby.running?.node.problems() ?? [],
    beforeLeave: async () => standby.running?.beforeLeave(),
    beforeStop: async (reason) => (reason === "stopped" ? standby.running?.beforeStop() : undefined),
    async afterLeave() {
      await standby[Symbol.asyncDispose]();
      await unmountPools((await started).directory);
    },
    stepTimeoutMs,
  };
}
