import { type PodRuntime, PodRuntimeError, type RunStatus } from "@revoada/fabric";

function unsupported(): never {
  throw new PodRuntimeError("RUNTIME_UNSUPPORTED", "the recording runtime only starts programs");
}

/** A runtime that appends starts to `runs` and runs nothing, which leaves the cost of controllers, scheduler and agents. */
export function recordingRuntime(runs: RunStatus[]): PodRuntime {
  return {
    manifest: { name: "process", images: false, memoryLimits: false, containment: false, sessions: false },
    refusal: () => undefined,
    prepare: async () => ({ address: "127.0.0.1", ports: [] }),
    async start(pod, { name, run }) {
      const status: RunStatus = { pod, program: name, run, state: "running", startedMs: Date.now(), notes: [] };
      runs.push(status);
      return status;
    },
    pods: async () => [],
    onExit: () => () => undefined,
    [Symbol.asyncDispose]: async () => undefined,
    ...{ stop: unsupported, signal: unsupported, release: unsupported, remove: unsupported, logs: unsupported },
    ...{ exec: unsupported, attach: unsupported, forward: unsupported, statistics: unsupported },
    extendSession: unsupported,
  };
}
