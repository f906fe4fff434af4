import type { AgentCall, ClusterNode, NodeId, ServedFaceContext } from "@revoada/fabric";
import { sleep, unlessAborted } from "@revoada/utils";
import { AgentError } from "../agent/calls/call-errors.ts";

const user = { name: "system:apiserver", groups: ["system:masters"] };
const sampleTimeoutMs = 5_000;
/** The shortest window for a CPU rate. */
const minWindowMs = 1_000;

/** Makes a call that has one frame as its answer. The caller must have authorized the user. */
export async function askAgent(
  { agents, clock }: Pick<ServedFaceContext, "agents" | "clock">,
  node: NodeId,
  call: AgentCall,
  timeoutMs = 10_000,
): Promise<Uint8Array> {
  const late = new AbortController();
  const silence = (): AgentError => new AgentError("AGENT_UNREACHABLE", `node ${node} did not answer`);
  const ask = async (): Promise<Uint8Array> => {
    await using stream = await agents.open(node, call, { user, signal: late.signal });
    for await (const { channel, bytes } of stream.receive()) if (channel === "stdout") return bytes;
    throw silence();
  };
  const cancel = clock.schedule(timeoutMs, () => late.abort(silence()));
  return unlessAborted(ask(), late.signal).finally(cancel);
}

/** Two readings of a node's counters. */
export interface SamplePair<Value> {
  readonly node: ClusterNode;
  readonly windowMs: number;
  readonly before: Value;
  readonly now: Value;
}

interface Sample<Value> {
  readonly takenMs: number;
  readonly value: Value;
}

/** Pairs each answer of an agent with its previous one, for rates. Concurrent callers share one measurement per node. */
export class AgentSampler<Value, Rate> {
  readonly #context: Pick<ServedFaceContext, "agents" | "clock" | "signal">;
  readonly #options: ConstructorParameters<typeof AgentSampler<Value, Rate>>[1];
  readonly #samples = new Map<NodeId, Sample<Value>>();
  readonly #measuring = new Map<NodeId, Promise<Rate>>();

  /** Samples older than `maxWindowMs` are discarded. */
  constructor(
    context: Pick<ServedFaceContext, "agents" | "clock" | "signal">,
    options: {
      readonly call: AgentCall;
      readonly maxWindowMs: number;
      readonly rate: (pair: SamplePair<Value>) => Rate;
    },
  ) {
    this.#context = context;
    this.#options = options;
  }

  /** Omits nodes that are down, do not respond, or make `rate` throw. */
  async measure(nodes: readonly ClusterNode[]): Promise<readonly Rate[]> {
    const oldestMs = this.#context.clock.monotonicMs() - this.#options.maxWindowMs;
    for (const [id, { takenMs }] of this.#samples) if (takenMs < oldestMs) this.#samples.delete(id);
    const measurements = nodes
      .filter(({ isAlive }) => isAlive)
      .map((node) => {
        const measuring =
          this.#measuring.get(node.id) ?? this.#measure(node).finally(() => this.#measuring.delete(node.id));
        this.#measuring.set(node.id, measuring);
        return measuring;
      });
    return (await Promise.allSettled(measurements)).flatMap((outcome) =>
      outcome.status === "fulfilled" ? [outcome.value] : [],
    );
  }

  async #measure(node: ClusterNode): Promise<Rate> {
    const before = this.#samples.get(node.id) ?? (await this.#sample(node));
    await sleep(Math.max(0, before.takenMs + minWindowMs - this.#context.clock.monotonicMs()), this.#context);
    const now = await this.#sample(node);
    this.#samples.set(node.id, now);
    return this.#options.rate({ node, windowMs: now.takenMs - before.takenMs, before: before.value, now: now.value });
  }

  async #sample(node: ClusterNode): Promise<Sample<Value>> {
    const bytes = await askAgent(this.#context, node.id, this.#options.call, sampleTimeoutMs);
    return { takenMs: this.#context.clock.monotonicMs(), value: JSON.parse(new TextDecoder().decode(bytes)) as Value };
  }
}
