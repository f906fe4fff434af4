import { isFabricError, type AgentCall, type AgentStream } from "@revoada/fabric";
import type { Container } from "@revoada/workload/internal/objects";
import { type LabelSelector, matchesLabels, objectOf, type Pod } from "@revoada/workload/objects";
import type { NodeClient } from "../client.ts";
import { CliUsageError, CliValueError } from "../errors.ts";
import type { ArgumentSpec, FlagSpec, Invocation } from "./command.ts";
import { atItsPlace, targetsOf } from "./resource-access.ts";
import { listAll, valueOf } from "./stored-resources.ts";

export const podArgument: ArgumentSpec = { name: "POD", required: true, completes: "pod" };
export const containerFlag: FlagSpec = {
  name: "container",
  short: "c",
  value: "NAME",
  summary: "the container, if the pod has several",
};

const defaultContainerAnnotation = "kubectl.kubernetes.io/default-container";

type Stored = Parameters<typeof valueOf>[0];

function podOf(stored: Stored): Pod {
  return objectOf<Pod>({ ref: stored.ref, value: valueOf(stored) as never });
}

/** The pod that `NAME` or `pod/NAME` means, or the first one of `deployment/NAME` and the like. */
async function findPod(invocation: Invocation, node: NodeClient): Promise<Pod> {
  const [word = ""] = invocation.arguments;
  const [target = { kind: "pods" }] = word.includes("/") ? targetsOf([word]) : [{ kind: "pods", name: word }];
  const { signal } = invocation.io;
  return atItsPlace(invocation, node, target, async (ref) => {
    const found = await node.face.get(ref, { format: "json", signal });
    if (ref.kind === "Pod" && ref.group === undefined) return podOf(found);
    const { spec } = valueOf(found) as { readonly spec?: { readonly selector?: LabelSelector } };
    const selector = { kind: "Pod", group: "", namespace: ref.namespace ?? "default" };
    const { items } = await listAll(node.face, selector, { format: "json", signal }, podOf);
    const pods = items.filter(({ metadata }) => matchesLabels(spec?.selector, metadata.labels));
    const pod = pods.find(({ status }) => status?.phase === "Running") ?? pods[0];
    if (spec?.selector !== undefined && pod !== undefined) return pod;
    throw new CliValueError(`${word} has no pods`);
  });
}

/** Selects the named container, else the annotated default, else the first. */
function containerOf(invocation: Invocation, { metadata, spec }: Pod): string {
  const main = spec.containers.map(({ name }) => name);
  const all = [...main, ...(spec.initContainers ?? []).map(({ name }: Container) => name)];
  const asked = invocation.value("container");
  if (asked !== undefined) {
    if (all.includes(asked)) return asked;
    throw new CliValueError(`--container: ${metadata.name} has ${all.join(", ")}, got ${asked}`);
  }
  const preferred = metadata.annotations?.[defaultContainerAnnotation];
  const [first = ""] = main;
  const chosen = preferred !== undefined && all.includes(preferred) ? preferred : first;
  if (main.length > 1)
    invocation.io.stderr.write(`container ${chosen} of ${all.join(", ")}; --container names another\n`);
  return chosen;
}

type WithoutPod<Call> = Call extends unknown ? Omit<Call, "pod" | "container"> : never;

/** Asks the agent of the node that runs a pod. */
export async function openPod(
  invocation: Invocation,
  node: NodeClient,
  order: WithoutPod<Extract<AgentCall, { readonly verb: "logs" | "exec" }>>,
): Promise<AgentStream> {
  const pod = await findPod(invocation, node);
  const { name, namespace = "default", uid } = pod.metadata;
  const { nodeName } = pod.spec;
  if (nodeName === undefined || nodeName === "") {
    const why = pod.status?.conditions?.find(({ type }) => type === "PodScheduled")?.message;
    throw new CliUsageError("AGENT_NOT_RUNNING", `pod ${name} waits for a node${why === undefined ? "" : `: ${why}`}`);
  }
  const container = containerOf(invocation, pod);
  const call = { ...order, container, pod: { namespace, name, ...(uid === undefined ? {} : { uid }) } };
  try {
    return await node.openPod({ node: nodeName, call });
  } catch (error) {
    if (!isFabricError(error, "NODE_UNKNOWN_ID")) throw error;
    throw new CliUsageError("AGENT_NOT_RUNNING", `node ${nodeName} of pod ${name} is not in the cluster any more`);
  }
}
