import {
  type Catalog,
  type Duty,
  InvalidValueError,
  isFabricError,
  type MethodAudit,
  type NodeService,
  type PlainValue,
  type ServiceHost,
  type ServiceInstance,
  type ServiceKey,
  type ServiceMethod,
  type ServiceOffer,
  type ServiceProblem,
  type ServiceStatus,
  type StopReason,
} from "@revoada/fabric";
import { describeShape } from "@revoada/fabric/internal";
import { checkDuty } from "@revoada/formation/internal";
import {
  deferOrRun,
  disposeAll,
  ignore,
  mapAsync,
  messageOf,
  refuseAsync,
  toPlain,
  unlessAborted,
  useOrDispose,
  waitAtMost,
} from "@revoada/utils";
import { ServiceFailedError } from "./errors.ts";

const startTimeoutMs = 60_000;
/** Faces and commands wait no longer for an optional service, whose start then goes on beside them. */
const optionalWaitMs = 3_000;
const slowStartMs = 10_000;
const defaultStepTimeoutMs = 30_000;

/** A service's line in the result of `status`. */
export interface ServiceReport extends ServiceStatus {
  readonly name: string;
}

/** A method that `revoada call` offers. */
export interface MethodReport {
  readonly name: string;
  readonly summary: string;
  readonly streams: boolean;
}

/** What the set itself uses of a node. */
type SetHost = Pick<ServiceHost, "control" | "clock" | "logger">;

interface Entry<Host> {
  readonly service: NodeService<Host>;
  readonly instance: ServiceInstance<Host>;
  readonly started: PromiseWithResolvers<void>;
}

/** The services of one run of a node. It keeps what one of them does wrong from the others, and names the service in each error. */
export class ServiceSet<Host extends SetHost> implements AsyncDisposable {
  /** Without the optional services that have failed. */
  readonly #entries = new Set<Entry<Host>>();
  readonly #running: Entry<Host>[] = [];
  readonly #failures: ServiceFailedError[] = [];
  readonly #release = new AsyncDisposableStack();
  #host: Host | undefined;
  #leaving: Promise<void> | undefined;

  /** Creates services, which come after those that it has. Rejects with `SERVICE_FAILED` unless the one that fails is optional. */
  async add(services: readonly NodeService<Host>[]): Promise<void> {
    const created = await Promise.allSettled(services.map(async (service) => service.create()));
    for (const [index, outcome] of created.entries()) {
      const service = services[index] as NodeService<Host>;
      try {
        if (outcome.status === "rejected") throw outcome.reason;
        this.#check(outcome.value);
        this.#entries.add({ service, instance: outcome.value, started: Promise.withResolvers() });
      } catch (error) {
        this.#fail(service, error);
      }
    }
  }

  /** The API under a key, or undefined. */
  find<Api>(key: ServiceKey<Api>): Api | undefined {
    return this.#offers().find(({ name }) => name === key.name)?.api as Api | undefined;
  }

  /** A duty can be due before its service has started. */
  duties(): readonly Duty[] {
    return [...this.#entries].flatMap((entry) =>
      (entry.instance.duties ?? []).map((duty) => ({
        name: duty.name,
        kind: duty.kind,
        revokeOnEviction: duty.revokeOnEviction ?? false,
        start: async (context) => {
          await unlessAborted(entry.started.promise, context.signal);
          if (!this.#entries.has(entry)) throw new ServiceFailedError(entry.service.name, "it has not started");
          return duty.start(context);
        },
      })),
    );
  }

  wrapCatalog<T extends Catalog>(catalog: T, which: "local" | "shared"): T {
    return this.#entries
      .values()
      .reduce((inner, { instance }) => instance.wrapCatalog?.(inner, which) ?? inner, catalog);
  }

  valueBytes(value: Uint8Array): number {
    let bytes = value.length;
    for (const { instance } of this.#entries) bytes = Math.max(bytes, instance.valueBytes?.(value) ?? 0);
    return bytes;
  }

  /** Starts the services in order. `signal` abandons the start. Rejects as {@link ServiceSet.add} does. */
  async start(host: Host, signal: AbortSignal): Promise<void> {
    this.#host = host;
    for (const error of this.#failures) host.logger.error("running without a service", { error });
    for (const entry of this.#entries) {
      const starting = this.#startEntry(entry, host, signal);
      if (entry.service.isOptional === true) await waitAtMost(optionalWaitMs, starting, { clock: host.clock });
      else await starting;
    }
  }

  async #startEntry(entry: Entry<Host>, host: Host, signal: AbortSignal): Promise<void> {
    const taken = new AsyncDisposableStack();
    deferOrRun(this.#release, () => disposeAll(taken));
    try {
      for (const method of entry.instance.methods ?? []) deferOrRun(taken, register(method, host));
      await startOne(entry, host, taken, signal);
      this.#running.push(entry);
    } catch (error) {
      await disposeAll(taken);
      signal.throwIfAborted();
      this.#entries.delete(entry);
      this.#fail(entry.service, error);
      host.logger.error("running without a service", { error: this.#failures.at(-1) });
    } finally {
      entry.started.resolve();
    }
  }

  /** The methods that users may call. */
  methods(): readonly MethodReport[] {
    return this.#methods().flatMap((method) =>
      method.summary === undefined ? [] : { name: method.name, summary: method.summary, streams: "stream" in method },
    );
  }

  auditOf(method: string): MethodAudit | undefined {
    return this.#methods().find(({ name }) => name === method)?.audit;
  }

  statuses(): readonly ServiceReport[] {
    return this.#running.flatMap(({ service: { name }, instance }) => {
      try {
        const status = notAsync("status", instance.status?.(this.#host as Host));
        if (status === undefined) return [];
        // What cannot be encoded would fail the whole answer.
        const details = JSON.parse(JSON.stringify(status.details ?? null)) as PlainValue;
        if (typeof status.summary !== "string") throw mismatch("the result of `status`", "{ summary }", status);
        return { name, summary: status.summary, ...(details === null ? {} : { details }) };
      } catch (error) {
        return { name, summary: `cannot report its state: ${messageOf(error)}` };
      }
    });
  }

  /** A service that has failed or throws is a problem itself, and hides no other. */
  problems(): readonly ServiceProblem[] {
    const failed = this.#failures.map(({ message }) => serviceProblem(`${message}. Repair it, then restart the node`));
    const reported = this.#running.flatMap(({ service, instance }) => {
      try {
        const given = notAsync("problems", instance.problems?.(this.#host as Host)) ?? [];
        if (typeof given[Symbol.iterator] !== "function") throw mismatch("the result of `problems`", "a list", given);
        const problems = [...given];
        for (const problem of problems)
          if (!isProblem(problem)) throw mismatch("a problem", "{ subject, message, failsHealth }", problem);
        return problems;
      } catch (error) {
        return serviceProblem(`the service ${service.name} cannot report its state: ${messageOf(error)}`);
      }
    });
    return [...failed, ...reported];
  }

  /** Runs `leave` after the services' steps, and undoes them if one of them or `leave` rejects. */
  async aroundLeave(leave: () => Promise<void>): Promise<void> {
    const undo = new AsyncDisposableStack();
    try {
      for (const entry of this.#running.toReversed())
        await this.#step(entry, async () => {
          const back = await entry.instance.beforeLeave?.();
          if (typeof back === "function") undo.defer(back);
        });
      await leave();
    } catch (error) {
      await disposeAll(undo).catch((cause: unknown) => this.#host?.logger.error("failed to undo a leave", { cause }));
      throw error;
    }
  }

  /** Never rejects. */
  async beforeStop(given: StopReason): Promise<void> {
    const reason = this.#leaving === undefined ? given : "left";
    await this.#runSteps("beforeStop", (instance) => instance.beforeStop?.(reason));
    if (reason === "left") await this.afterLeave();
  }

  /** Never rejects. Idempotent. */
  afterLeave(): Promise<void> {
    return (this.#leaving ??= this.#runSteps("afterLeave", (instance) => instance.afterLeave?.()));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await disposeAll(this.#release);
  }

  #offers(): readonly ServiceOffer[] {
    return [...this.#entries].flatMap(({ instance }) => instance.offers ?? []);
  }

  #methods(): readonly ServiceMethod<Host>[] {
    return this.#running.flatMap(({ instance }) => instance.methods ?? []);
  }

  #check(instance: ServiceInstance<Host> | undefined): void {
    if (typeof instance?.start !== "function") throw mismatch("the result of `create`", "{ start(host) }", instance);
    for (const member of ["methods", "offers", "duties"] as const)
      if (!Array.isArray(instance[member] ?? [])) throw mismatch(`\`${member}\``, "a list", instance[member]);
    for (const duty of instance.duties ?? []) checkDuty(duty);
    refuseAsync("service", instance, ["wrapCatalog", "valueBytes"]);
    for (const { name, audit = {} } of instance.methods ?? [])
      refuseAsync(`${name}.audit`, audit, ["input", "result", "skips"]);
    const taken = instance.offers?.find((offer) => this.#offers().some(({ name }) => name === offer.name))?.name;
    if (taken !== undefined) throw new InvalidValueError("offers", taken, "a key that no other service offers");
  }

  #fail({ name, isOptional = false }: NodeService<Host>, error: unknown): void {
    const failure = new ServiceFailedError(name, messageOf(error), error);
    if (isOptional) this.#failures.push(failure);
    // Callers match these by their code.
    else throw isFabricError(error) ? error : failure;
  }

  async #runSteps(step: string, run: (instance: ServiceInstance<Host>) => Promise<void> | undefined): Promise<void> {
    for (const entry of this.#running.toReversed())
      await this.#step(entry, async () => run(entry.instance)).catch((error: unknown) =>
        this.#host?.logger.error("a step of a service failed", { service: entry.service.name, step, error }),
      );
  }

  async #step({ service, instance }: Entry<Host>, run: () => Promise<void>): Promise<void> {
    const { stepTimeoutMs = defaultStepTimeoutMs } = instance;
    try {
      await within(stepTimeoutMs, run(), this.#host as Host);
    } catch (error) {
      throw isFabricError(error) ? error : new ServiceFailedError(service.name, messageOf(error), error);
    }
  }
}

function serviceProblem(message: string): ServiceProblem {
  return { subject: "service", message, failsHealth: true };
}

function mismatch(what: string, expected: string, value: unknown): Error {
  return new Error(`${what}: expected ${expected}, got ${describeShape(value)}`);
}

function isProblem(problem: Partial<ServiceProblem> | undefined): boolean {
  return typeof problem?.subject === "string" && typeof problem.message === "string";
}

/** Throws for a promise, which a service in plain JavaScript may return. */
function notAsync<Result>(member: string, result: Result): Result {
  if (!(result instanceof Promise)) return result;
  // A rejection that nobody handles ends the process.
  result.catch(ignore("the error below is thrown"));
  throw new Error(`its \`${member}\` must not be async`);
}

/** Rejects if the work has not ended in time. The work itself is not stopped. */
async function within(timeoutMs: number, work: Promise<void>, { clock }: SetHost): Promise<void> {
  const ended = work.then(() => true);
  if ((await waitAtMost(timeoutMs, ended, { clock })) !== true) throw new Error(`no answer after ${timeoutMs} ms`);
}

async function startOne<Host extends SetHost>(
  { service, instance }: Entry<Host>,
  host: Host,
  taken: AsyncDisposableStack,
  signal: AbortSignal,
): Promise<void> {
  const start = async (): Promise<void> => {
    const started = await instance.start(host);
    // A result that comes too late is disposed of at once.
    if (typeof started?.[Symbol.asyncDispose] === "function") useOrDispose(taken, started);
    else if (started !== undefined)
      host.logger.warn("ignoring what a service's start returned: it has no Symbol.asyncDispose", {
        service: service.name,
        got: describeShape(started),
      });
  };
  const cancelWarning = host.clock.schedule(slowStartMs, () =>
    host.logger.warn("waiting for a service to start", { service: service.name, timeoutMs: startTimeoutMs }),
  );
  await within(startTimeoutMs, unlessAborted(start(), signal), host).finally(cancelWarning);
}

/** Returns the function that withdraws the method. */
function register<Host extends SetHost>(method: ServiceMethod<Host>, host: Host): () => void {
  if ("stream" in method)
    return host.control.register(method.name, (parameters, { signal }) =>
      mapAsync(method.stream(parameters, { host, signal }), (item) => toPlain(item ?? null)),
    );
  if (typeof method.answer !== "function")
    throw mismatch(`the method ${method.name}`, "a function `answer` or `stream`", method);
  return host.control.register(method.name, async (parameters, { signal }) =>
    toPlain((await method.answer(parameters, { host, signal })) ?? null),
  );
}
