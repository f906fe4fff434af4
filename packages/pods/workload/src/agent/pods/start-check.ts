import { isFabricError, type PodRuntime, PodRuntimeError, type PodRuntimeErrorCode } from "@revoada/fabric";
import { messageOf, sleep, type TaskContext } from "@revoada/utils";

/** A start that takes this long may hang. */
const slowStartMs = 30_000;
const testTimeoutMs = 60_000;
/** How long further failures of a pod count as its own, once a test has passed. */
const passValidMs = 30_000;
const minRetryMs = 1_000;
const maxRetryMs = 30_000;

/** These say nothing about the machine. A missing command may: containerd reports a missing runc in the same words. */
const podErrorCodes: readonly PodRuntimeErrorCode[] = [
  "RUNTIME_ALREADY_RUNNING",
  "RUNTIME_FORBIDDEN_USER",
  "RUNTIME_IMAGE_NEVER_PULL",
  "RUNTIME_IMAGE_NOT_FOUND",
  "RUNTIME_NOT_RUNNING",
  "RUNTIME_POD_NOT_FOUND",
  "RUNTIME_PORT_IN_USE",
  "RUNTIME_SESSION_ENDED",
  "RUNTIME_UNSUPPORTED",
];

/** A start failed because of the machine. It is retryable, so no face counts it against the program. */
export class MachineFaultError extends PodRuntimeError {
  constructor(cause: unknown) {
    super("RUNTIME_UNAVAILABLE", `the node cannot start pods: ${messageOf(cause)}`, { cause });
  }
}

interface StartingPod {
  readonly pod: { readonly spec: { readonly hostNetwork?: boolean } };
  readonly deleted: AbortSignal;
}

/**
 * Tells the faults of a machine from those of a pod, for one runtime. When a start fails or hangs, it starts a test pod, and repeats that until it
 * succeeds. Only the test judges the machine, so no number of bad pods can.
 */
export class StartCheck {
  readonly #runtime: Pick<PodRuntime, "checkStart">;
  readonly #context: TaskContext;
  /** When a test last showed that a pod's failure was its own. */
  readonly #passedMs = new WeakMap<StartingPod, number>();
  /** Set while tests run. Resolves once the first has a result. */
  #firstResult: Promise<void> | undefined;
  #fault: string | undefined;

  constructor(runtime: Pick<PodRuntime, "checkStart">, context: TaskContext) {
    this.#runtime = runtime;
    this.#context = context;
  }

  /** Why the latest test failed. */
  get fault(): string | undefined {
    return this.#fault;
  }

  /** Settles like `step`, a call of the runtime, but rejects with {@link MachineFaultError} if the test fails too. */
  async watch<Result>(pod: StartingPod, step: Promise<Result>): Promise<Result> {
    if (this.#runtime.checkStart === undefined) return step;
    const { clock } = this.#context;
    try {
      return await step.finally(clock.schedule(slowStartMs, () => void this.#test(pod)));
    } catch (error) {
      if (pod.deleted.aborted || isFabricError(error, ...podErrorCodes)) throw error;
      if (clock.monotonicMs() >= (this.#passedMs.get(pod) ?? -Infinity) + passValidMs) {
        await this.#test(pod);
        if (this.#fault === undefined) this.#passedMs.set(pod, clock.monotonicMs());
      }
      throw this.#fault === undefined ? error : new MachineFaultError(error);
    }
  }

  #test({ pod }: StartingPod): Promise<void> {
    this.#firstResult ??= new Promise((resolve) => {
      void this.#testUntilPassed(pod.spec.hostNetwork === true, resolve).finally(() => {
        this.#firstResult = undefined;
        resolve();
      });
    });
    return this.#firstResult;
  }

  async #testUntilPassed(hostNetwork: boolean, onFault: () => void): Promise<void> {
    const { clock, logger, signal } = this.#context;
    const startedMs = clock.monotonicMs();
    const fail = (error: unknown): void => {
      if (this.#fault === undefined && !signal.aborted) logger.warn("failed to start a test pod", { error });
      this.#fault = messageOf(error);
      onFault();
    };
    while (!signal.aborted) {
      // A test that hangs is still awaited, so that tests do not pile up.
      const cancel = clock.schedule(testTimeoutMs, () => fail(new Error(`no answer in ${testTimeoutMs / 1000} s`)));
      try {
        await this.#runtime.checkStart?.({ hostNetwork });
        this.#fault = undefined;
        return;
      } catch (error) {
        fail(error);
      } finally {
        cancel();
      }
      const faultMs = clock.monotonicMs() - startedMs;
      await sleep(Math.min(Math.max(faultMs / 10, minRetryMs), maxRetryMs), this.#context);
    }
  }
}
