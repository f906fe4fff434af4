/** Connects the control socket to the agents of pods. */
import { randomUUID } from "node:crypto";
import { type AgentAccess, type AgentStream, FabricError, type FaceUser, type ServiceMethod } from "@revoada/fabric";
import { UnknownIdError } from "@revoada/fabric/internal";
import { podOpen, podSend } from "./methods.ts";

/** Access to the control socket grants administrator rights. */
const user: FaceUser = { name: "admin", groups: ["system:masters"] };

/** What a node can be asked about running pods. */
export function podMethods(agents: AgentAccess): readonly ServiceMethod[] {
  const openCalls = new Map<string, AgentStream>();
  return [
    podOpen.handle(async function* (order, { host, signal }) {
      const node = host.nodes.list().find(({ name }) => name === order.node);
      if (node === undefined) throw new UnknownIdError("node", order.node);
      await using stream = await agents.open(node.id, order.call, { user, signal });
      const id = randomUUID();
      openCalls.set(id, stream);
      try {
        yield id;
        for await (const { channel, bytes } of stream.receive()) yield { channel, bytes };
      } finally {
        openCalls.delete(id);
      }
    }),
    podSend.handle(async ({ id, ...frame }) => {
      const call = openCalls.get(id);
      if (call === undefined) throw new FabricError("AGENT_NOT_RUNNING", "the command has ended");
      await call.send(frame);
    }),
  ];
}
