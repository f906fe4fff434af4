import { type AgentStream, PodRuntimeError } from "@revoada/fabric";
import type { NodeAgent } from "@revoada/workload/agent";
import { MetricsText } from "@revoada/workload/internal/controller";

interface PageSources {
  /** Undefined until the runtimes have started. */
  readonly agent: NodeAgent | undefined;
  /** Why the node cannot run pods; empty if it can. */
  readonly problem: string;
  readonly renderMetrics: () => string;
}

async function textOf(path: string, { agent, problem, renderMetrics }: PageSources): Promise<string> {
  if (path === "/metrics/slis") {
    const page = new MetricsText();
    page.with({ name: "ping", type: "healthz" })("kubernetes_healthcheck", 1);
    page.with({ name: "runtimes", type: "healthz" })("kubernetes_healthcheck", Number(problem === ""));
    return page.render();
  }
  if (path === "/healthz" && problem === "") return "ok";
  // Alerts need the node's own metrics most when a runtime is down.
  if (path === "/metrics" && agent === undefined) return renderMetrics();
  if (path === "/healthz" || agent === undefined) throw new PodRuntimeError("RUNTIME_UNAVAILABLE", problem);
  await using stream = await agent.open({ verb: "metrics", path });
  const decoder = new TextDecoder();
  let text = path === "/metrics" ? renderMetrics() : "";
  for await (const { bytes } of stream.receive()) text += decoder.decode(bytes, { stream: true });
  return text;
}

/** Answers the agent call `metrics`: the agent's pages, with the health and the metrics of the node around it. */
export async function openPage(path: string, sources: PageSources): Promise<AgentStream> {
  const bytes = new TextEncoder().encode(await textOf(path, sources));
  return {
    async *receive() {
      yield { channel: "stdout", bytes };
    },
    send: async () => undefined,
    [Symbol.asyncDispose]: async () => undefined,
  };
}
