import { type PodRuntime, PodRuntimeError, type RunStatus } from "@revoada/fabric";

function unsupported(): never {
  throw new PodRuntimeError("RUNTIME_UNSUPPORTED", "the recording runtime only starts and stops programs");
}

/** A runtime that appends starts to `runs` and runs nothing, which leaves the cost of controllers, scheduler and agents. */
export function recordingRuntime(runs: RunStatus[], runtime = "process"): PodRuntime {
  const exitListeners = new Set<(status: RunStatus) => void>();
  return {
    manifest: { name: runtime, images: runtime === "cri", memoryLimits: false, containment: false, sessions: false },
    refusal: () => undefined,
    prepare: async () => ({ address: "127.0.0.1", ports: [] }),
    async start(pod, { name, run }) {
      const status: RunStatus = { pod, program: name, run, state: "running", startedMs: Date.now(), notes: [] };
      runs.push(status);
      return status;
    },
    async stop(pod, program) {
      const started = runs.findLast((one) => one.pod === pod && one.program === program);
      if (started === undefined) return;
      for (const listener of exitListeners)
        listener({ ...started, state: "exited", exitCode: 0, finishedMs: Date.now() });
    },
    release: async () => undefined,
    remove: async () => undefined,
    pods: async () => [],
    onExit(listener) {
      exitListeners.add(listener);
      return () => exitListeners.delete(listener);
    },
    [Symbol.asyncDispose]: async () => undefined,
    ...{ signal: unsupported, logs: unsupported },
    ...{ exec: unsupported, attach: unsupported, forward: unsupported, statistics: unsupported },
    extendSession: unsupported,
  };
}
