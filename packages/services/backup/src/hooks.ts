import { type AgentAccess, type AgentStream, type FaceUser, isFabricError } from "@revoada/fabric";
import { disposeAll, messageOf, sleep, waitAtMost } from "@revoada/utils";
import { containerStatusOf } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { hookAnnotations } from "./core/volumes.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";

const user: FaceUser = { name: "system:backup", groups: ["system:masters"] };
const maxOutputLength = 300;
/** Longer than any pause. */
const maxPauseMs = 11 * 60_000;
const pausePollMs = 500;

interface HookContext extends Pick<BackupHost, "transport" | "clock"> {
  readonly agents: AgentAccess;
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}

function containerOf({ metadata, spec }: Pod): string {
  return metadata.annotations?.[hookAnnotations.container] ?? spec.containers[0]?.name ?? "";
}

/** False if the pod has no such hook, or its container is not running. A misspelt container counts, so that it is reported. */
export function hasHook(pod: Pod, which: "before" | "after"): boolean {
  if (!pod.metadata.annotations?.[hookAnnotations[which]] || pod.status?.phase !== "Running") return false;
  const status = containerStatusOf(pod, containerOf(pod));
  return status === undefined || status.state?.running !== undefined;
}

/** A JSON list of words, or a line for the shell. */
function commandOf(text: string): readonly string[] {
  return /^\s*\["/.test(text) ? (JSON.parse(text) as readonly unknown[]).map(String) : ["/bin/sh", "-c", text];
}

/** A pod that is paused would resume with the lock of its first hook. */
async function openAfterPause(open: () => Promise<AgentStream>, { clock }: HookContext): Promise<AgentStream> {
  for (const untilMs = clock.monotonicMs() + maxPauseMs; ; await sleep(pausePollMs, { clock })) {
    try {
      return await open();
    } catch (error) {
      if (!isFabricError(error, "AGENT_PAUSED") || clock.monotonicMs() >= untilMs) throw error;
    }
  }
}

/** Runs a hook of a pod on this node. Rejects unless it exits with 0 in time. */
async function runHook(pod: Pod, which: "before" | "after", context: HookContext): Promise<void> {
  const { agents, transport, timeoutMs } = context;
  const { namespace = "default", name, annotations = {} } = pod.metadata;
  try {
    const command = commandOf(annotations[hookAnnotations[which]] ?? "");
    const call = { pod: { namespace, name }, container: containerOf(pod), command, stdin: false, tty: false };
    const open = (): Promise<AgentStream> => agents.open(transport.localId, { verb: "exec", ...call }, { user });
    await using stream = await (which === "after" ? openAfterPause(open, context) : open());
    const succeed = async (): Promise<true> => {
      const decoder = new TextDecoder();
      let output = "";
      for await (const { channel, bytes } of stream.receive()) {
        if (channel === "stderr") output = (output + decoder.decode(bytes, { stream: true })).slice(-maxOutputLength);
        if (channel !== "exit") continue;
        const text = new TextDecoder().decode(bytes);
        const { code, signal, error } = JSON.parse(text) as { code?: number; signal?: string; error?: string };
        if (code === 0) return true;
        throw new Error(error ?? `it ended with ${code ?? signal}${output && `: ${output.trim()}`}`);
      }
      throw new Error("it has no exit status");
    };
    if (!(await waitAtMost(timeoutMs, succeed(), context)))
      throw new Error(`it took over ${Math.round(timeoutMs / 1000)} s; raise --max-freeze`);
  } catch (error) {
    context.signal?.throwIfAborted();
    const hook = `${hookAnnotations[which]} of pod ${namespace}/${name}`;
    throw new BackupError("BACKUP_FAILED", `${hook} failed: ${messageOf(error)}`);
  }
}

interface HookBudget {
  /** For all hooks before the work. */
  readonly budgetMs: number;
  readonly onSpent: (hookMs: number) => Promise<void>;
}

/** Runs `work` between the hooks of the pods. The hooks take at most the budget and one timeout, however many pods there are. */
export async function betweenHooks<T>(
  pods: readonly Pod[],
  context: HookContext & HookBudget,
  work: () => Promise<T>,
): Promise<T> {
  const { clock, budgetMs } = context;
  let spentMs = 0;
  const timed = (hooks: Promise<unknown>): Promise<unknown> => {
    const startedMs = clock.monotonicMs();
    return hooks.finally(() => (spentMs += clock.monotonicMs() - startedMs));
  };
  const begun: Pod[] = [];
  const afterwards = new AsyncDisposableStack();
  afterwards.defer(() => context.onSpent(spentMs));
  // Also after a failure or a cancellation: a hook may release a lock.
  afterwards.defer(async () => {
    const hooks = begun.map((pod) => runHook(pod, "after", { ...context, signal: undefined }));
    await timed(Promise.allSettled(hooks));
    await Promise.all(hooks);
  });
  try {
    for (const pod of pods.filter((one) => hasHook(one, "before") || hasHook(one, "after"))) {
      context.signal?.throwIfAborted();
      if (spentMs >= budgetMs)
        throw new BackupError(
          "BACKUP_FAILED",
          "the hooks of its namespace have used up their time; raise --max-freeze",
        );
      if (hasHook(pod, "after")) begun.push(pod);
      if (hasHook(pod, "before")) await timed(runHook(pod, "before", { ...context, timeoutMs: budgetMs - spentMs }));
    }
    return await work();
  } finally {
    await disposeAll(afterwards);
  }
}
