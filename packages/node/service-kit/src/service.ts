/** The lifecycle of a service. */
import type { NodeService, ServiceHost, ServiceInstance, ServiceMethod } from "@revoada/fabric";
import { keepWatching, waitAtMost } from "@revoada/utils";
import { checkOptions, listWith, requireValue, type Rules } from "./options.ts";
import { type CallHandler, serveCalls } from "./protocols.ts";
import { hasReplica, isLeader, onRolesChange, untilRoles } from "./roles.ts";

/** A service during one run of one node. Each function gets a host whose logger names the service, and whose signal aborts when the service stops. */
export interface ServiceDefinition extends Omit<ServiceInstance, "start"> {
  /** Runs before `calls`, `methods` and `run`. It must not wait for the cluster. */
  readonly start?: ServiceInstance["start"];
  /** The requests of other nodes that this node answers, wherever `run` runs. */
  readonly calls?: readonly CallHandler[];
  /**
   * The background work. It must end when `host.signal` aborts, as it does when the node no longer fits `runsOn`. If it rejects, it is started again,
   * and fails `health` after 30 s of errors that are not retryable.
   */
  readonly run?: (host: ServiceHost) => Promise<void>;
  /** Where `run` runs. A function is asked after each change of the members, the leader or the quorum. Default: `every-node`. */
  readonly runsOn?: "every-node" | "replicas" | "leader" | ((host: ServiceHost) => boolean);
  /** Holds `run` back until it resolves, so that an unused service loads nothing. It is awaited again whenever `run` returns. */
  readonly untilUsed?: (host: ServiceHost) => Promise<void>;
  /** Names a failing `run` in the log and in `health`. */
  readonly failureMessage?: string;
  /** How long a stop waits for `run` to end. Default: 1 s. */
  readonly stopTimeoutMs?: number;
}

const definitionRules: Rules<ServiceDefinition> = {
  start: "function",
  run: "function",
  runsOn(path, value) {
    if (typeof value !== "function") requireValue(path, value, ["every-node", "replicas", "leader"]);
  },
  untilUsed: "function",
  failureMessage: "string",
  stopTimeoutMs: "number",
  calls: listWith("bind", "the result of a call's handle(…)"),
  methods: listWith("name", "the result of a command's handle(…)"),
  status: "function",
  problems: "function",
  offers: listWith("api", "the result of a key's offer(…)"),
  duties: "object",
  beforeLeave: "function",
  beforeStop: "function",
  afterLeave: "function",
  stepTimeoutMs: "number",
  wrapCatalog: "function",
  valueBytes: "function",
};

function fits(host: ServiceHost, runsOn: ServiceDefinition["runsOn"]): boolean {
  if (runsOn === "leader") return isLeader(host);
  if (runsOn === "replicas") return hasReplica(host, host.node.id);
  return typeof runsOn === "function" ? runsOn(host) : true;
}

/** Waits until the node fits `runsOn`, and runs the service's work until it no longer does. */
async function runWhileFitting(host: ServiceHost, { run, runsOn, untilUsed }: ServiceDefinition): Promise<void> {
  await untilRoles(host, () => fits(host, runsOn));
  const end = new AbortController();
  const scoped = { ...host, signal: AbortSignal.any([host.signal, end.signal]) };
  const endUnlessFitting = (): void => {
    if (!fits(host, runsOn)) end.abort();
  };
  using _subscription = onRolesChange(host, endUnlessFitting);
  endUnlessFitting();
  try {
    await untilUsed?.(scoped);
    scoped.signal.throwIfAborted();
    await run?.(scoped);
    // Work that is done is not repeated while the node keeps its role.
    if (untilUsed === undefined) await untilRoles(scoped, () => false);
  } catch (error) {
    if (!scoped.signal.aborted) throw error;
  } finally {
    end.abort();
  }
}

/** The node registers methods before it starts their service, and gives them its own host. */
function afterStart(method: ServiceMethod, started: Promise<ServiceHost>): ServiceMethod {
  if (!("stream" in method))
    return { ...method, answer: async (input, call) => method.answer(input, { ...call, host: await started }) };
  return {
    ...method,
    async *stream(input, call) {
      yield* method.stream(input, { ...call, host: await started });
    },
  };
}

async function start(
  name: string,
  definition: ServiceDefinition,
  given: ServiceHost,
  started: PromiseWithResolvers<ServiceHost>,
): Promise<AsyncDisposable> {
  const { calls = [], failureMessage = `the service ${name} fails`, stopTimeoutMs = 1_000 } = definition;
  const end = new AbortController();
  const signal = AbortSignal.any([given.signal, end.signal]);
  const host = { ...given, logger: given.logger.child({ layer: name }), signal };
  await using taken = new AsyncDisposableStack();
  try {
    const own = await definition.start?.(host);
    if (typeof own?.[Symbol.asyncDispose] === "function") taken.use(own);
    taken.use(serveCalls(host, calls));
  } catch (error) {
    end.abort();
    started.reject(error);
    throw error;
  }
  started.resolve(host);
  const running = definition.run && keepWatching(failureMessage, host, () => runWhileFitting(host, definition));
  taken.defer(async () => {
    end.abort();
    if (running !== undefined) await waitAtMost(stopTimeoutMs, running, { clock: host.clock });
  });
  return taken.move();
}

/**
 * Defines a service. `create` is called at each start of each node, so its variables are that node's state. `started` resolves with the host, for
 * `offers` and the other members that get none.
 */
export function defineService<Needs extends ServiceHost = ServiceHost>(
  name: string,
  create: (started: Promise<Needs>) => ServiceDefinition | Promise<ServiceDefinition>,
): NodeService<NoInfer<Needs>> {
  requireValue("defineService.name", name, "string");
  requireValue("defineService.create", create, "function");
  return {
    name,
    async create() {
      const started = Promise.withResolvers<ServiceHost>();
      // The node reports a failed start, whether or not anything awaits this.
      void Promise.allSettled([started.promise]);
      const definition = await create(started.promise as Promise<Needs>);
      checkOptions(name, definition, definitionRules);
      return {
        ...definition,
        methods: (definition.methods ?? []).map((method) => afterStart(method, started.promise)),
        start: (host) => start(name, definition, host, started),
      };
    },
  };
}
