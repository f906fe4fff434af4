import { retry, type TaskContext } from "@revoada/utils";
import type { RuntimeReport } from "../programs.ts";
import type { NotReady } from "./node-readiness.ts";
import type { OpenedRuntime, RuntimeContext, RuntimePlugin } from "./runtime-plugin.ts";

/** The runtimes of a node, and what `status` says about them. */
export class Runtimes implements AsyncDisposable {
  readonly #opened = new Map<string, OpenedRuntime>();
  readonly #reports = new Map<string, RuntimeReport>();

  /** False on a node that runs no pods. */
  get hasAny(): boolean {
    return this.#opened.size > 0;
  }

  get opened(): readonly OpenedRuntime[] {
    return [...this.#opened.values()];
  }

  get containers(): OpenedRuntime["containers"] {
    return this.opened.find(({ containers }) => containers !== undefined)?.containers;
  }

  /** Retries until the runtime answers. Without it, the agent would take the runtime's pods for stopped. */
  open(plugin: RuntimePlugin, context: RuntimeContext, task: TaskContext): Promise<void> {
    const { name } = plugin;
    this.#reports.set(name, { name, state: "starting" });
    return retry("failed to open a runtime", task, async () => {
      const opened = await plugin.open(context).catch((error: unknown) => {
        this.#reports.set(name, { name, state: "starting", error: (error as Error).message });
        throw error;
      });
      if (opened === undefined) this.#reports.delete(name);
      else if ("skipped" in opened)
        this.#reports.set(name, { name, state: "unused", detail: `not used: ${opened.skipped}` });
      else {
        const { detail } = opened;
        this.#opened.set(name, opened);
        this.#reports.set(name, { name, state: "running", ...(detail === undefined ? {} : { detail }) });
      }
    });
  }

  reports(): readonly RuntimeReport[] {
    return [...this.#reports.values()].map((report) => {
      const error = this.#opened.get(report.name)?.problem?.();
      return error === undefined ? report : { ...report, error };
    });
  }

  /** Why the node is not ready, if a runtime is the cause. `faultOf` adds what a runtime does not report itself. */
  problem(faultOf: (opened: OpenedRuntime) => string | undefined): NotReady | undefined {
    const [first, ...others] = [...this.#opened].flatMap(([name, opened]) => {
      const problem = opened.problem?.() ?? faultOf(opened);
      if (problem === undefined) return [];
      const message = `the ${opened.containers === undefined ? name : "container"} runtime failed: ${problem}`;
      return { message, runtime: opened.runtime.manifest.name };
    });
    if (first === undefined) return undefined;
    return others.length === 0 && this.#opened.size > 1 ? first : { message: first.message };
  }

  /** Names a runtime that has not opened yet. */
  stuck(): string | undefined {
    const report = this.reports().find(({ state }) => state === "starting");
    return report && `the ${report.name} runtime has not started: ${report.error ?? "it does not answer"}`;
  }

  /** Stops no program. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const { runtime } of this.#opened.values()) await runtime[Symbol.asyncDispose]();
  }
}
