import { randomUUID } from "node:crypto";
import {
  type AgentAccess,
  type AgentCall,
  type AgentStream,
  FabricError,
  type FaceUser,
  InvalidValueError,
  type PlainValue,
  type PodName,
  type ServedFaceContext,
  type ServiceHost,
  type ServiceMethod,
} from "@revoada/fabric";
import { UnknownIdError } from "@revoada/fabric/internal";
import { auditAgentCall, fieldOf, FieldReader } from "@revoada/utils";

/** Access to the control socket grants administrator rights. */
const user: FaceUser = { name: "admin", groups: ["system:masters"] };

/** A call of the agent of another node, or of this one. */
export interface PodOrder {
  /** The name of the node that runs the pod. */
  readonly node: string;
  readonly call: Extract<AgentCall, { readonly verb: "logs" | "exec" }>;
}

const maxNameLength = 1_024;

type PodServices = Pick<ServedFaceContext, "nodes" | "agents">;

/**
 * What a node can be asked about running pods. `pod.open` answers with a stream: the id of the call, then the frames of the agent. `pod.send` sends a
 * frame to the call of an id.
 */
export function podMethods(agents: AgentAccess): readonly ServiceMethod<Pick<ServiceHost, "nodes">>[] {
  const calls = new Map<string, AgentStream>();
  return [
    {
      name: "pod.open",
      audit: { input: (order) => auditAgentCall(fieldOf(order, "call")), isEndless: true },
      stream: (parameters, { host, signal }) =>
        run(calls, { nodes: host.nodes, agents }, parseOrder(parameters), signal),
    },
    { name: "pod.send", audit: { skips: () => true }, answer: (parameters) => send(calls, parameters) },
  ];
}

async function send(calls: ReadonlyMap<string, AgentStream>, parameters: PlainValue): Promise<void> {
  const fields = new FieldReader(parameters ?? {}, "frame");
  const id = fields.string("id", { maxLength: maxNameLength });
  const channel = fields.oneOf("channel", ["stdin", "resize"]);
  const bytes = fields.bytes("bytes");
  fields.finish();
  const call = calls.get(id);
  if (call === undefined) throw new FabricError("AGENT_NOT_RUNNING", "the command has ended");
  await call.send({ channel, bytes });
}

async function* run(
  calls: Map<string, AgentStream>,
  services: PodServices,
  { node: name, call }: PodOrder,
  signal: AbortSignal,
): AsyncGenerator<PlainValue, void, undefined> {
  const node = services.nodes.list().find((one) => one.name === name);
  if (node === undefined) throw new UnknownIdError("node", name);
  await using stream = await services.agents.open(node.id, call, { user, signal });
  const id = randomUUID();
  calls.set(id, stream);
  try {
    yield id;
    for await (const { channel, bytes } of stream.receive()) yield { channel, bytes };
  } finally {
    calls.delete(id);
  }
}

function parseOrder(parameters: PlainValue): PodOrder {
  const fields = new FieldReader(parameters ?? {}, "pod");
  const node = fields.string("node", { maxLength: maxNameLength });
  const call = new FieldReader(fields.take("call"), "call");
  fields.finish();
  const verb = call.oneOf("verb", ["logs", "exec"]);
  const pod = parsePod(call.take("pod"));
  const container = call.string("container", { maxLength: maxNameLength });
  if (verb === "exec") {
    const command = call.take("command");
    const isText = (one: unknown): one is string => typeof one === "string";
    if (!Array.isArray(command) || command.length === 0 || !command.every(isText))
      throw new InvalidValueError(call.at("command"), command, "a list of strings");
    const order = { verb, pod, container, command, stdin: call.boolean("stdin"), tty: call.boolean("tty") };
    call.finish();
    return { node, call: order };
  }
  const flags = {
    follow: call.boolean("follow", false),
    previous: call.boolean("previous", false),
    timestamps: call.boolean("timestamps", false),
  };
  const numbers = (["tailLines", "sinceMs"] as const).flatMap((name) => {
    const value = call.take(name);
    if (value === undefined) return [];
    if (typeof value === "number" && value >= 0) return [[name, value] as const];
    throw new InvalidValueError(call.at(name), value, "a number of at least 0");
  });
  call.finish();
  return { node, call: { verb, pod, container, ...flags, ...Object.fromEntries(numbers) } };
}

function parsePod(value: unknown): PodName {
  const fields = new FieldReader(value, "pod");
  const uid = fields.take("uid") === undefined ? {} : { uid: fields.string("uid", { maxLength: maxNameLength }) };
  const pod = {
    namespace: fields.string("namespace", { maxLength: maxNameLength }),
    name: fields.string("name", { maxLength: maxNameLength }),
    ...uid,
  };
  fields.finish();
  return pod;
}
