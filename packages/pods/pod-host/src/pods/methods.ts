/** The methods behind `revoada logs` and `exec`, for the daemon and the command line. */
import type { AgentCall, AgentFrame } from "@revoada/fabric";
import { type Command, defineCommand, defineStreamCommand, type StreamCommand } from "@revoada/service-kit";
import { textField } from "@revoada/service-kit/internal";
import { auditAgentCall, fieldOf } from "@revoada/utils";

/** A call of the agent of another node, or of this one. */
export interface PodOrder {
  /** The name of the node that runs the pod. */
  readonly node: string;
  readonly call: Extract<AgentCall, { readonly verb: "logs" | "exec" }>;
}

interface AddressedFrame extends AgentFrame {
  /** The first item of the call's {@link podOpen}. */
  readonly id: string;
}

const maxNameLength = 1_024;

/** Yields the id of the call, and then the frames of the agent. */
export const podOpen: StreamCommand<PodOrder, string | AgentFrame> = defineStreamCommand<PodOrder, string | AgentFrame>(
  {
    name: "pod.open",
    audit: { input: (order) => auditAgentCall(fieldOf(order, "call")), isEndless: true },
    input(v) {
      const name = textField(v, maxNameLength);
      const target = { pod: v.strictObject({ namespace: name, name, uid: v.exactOptional(name) }), container: name };
      const flag = v.nullish(v.boolean(), false);
      const amount = v.exactOptional(v.pipe(v.number(), v.minValue(0)));
      const exec = v.strictObject({
        verb: v.literal("exec"),
        ...target,
        command: v.pipe(v.array(v.string()), v.nonEmpty()),
        stdin: v.boolean(),
        tty: v.boolean(),
      });
      const logs = v.strictObject({
        verb: v.literal("logs"),
        ...target,
        follow: flag,
        previous: flag,
        timestamps: flag,
        tailLines: amount,
        sinceMs: amount,
      });
      return v.strictObject({ node: name, call: v.variant("verb", [logs, exec]) });
    },
  },
);

/** Sends a frame to an open call. */
export const podSend: Command<AddressedFrame, void> = defineCommand<AddressedFrame, void>({
  name: "pod.send",
  audit: { skips: () => true },
  input: (v) =>
    v.strictObject({
      id: textField(v, maxNameLength),
      channel: v.picklist(["stdin", "resize"]),
      bytes: v.instance(Uint8Array),
    }),
});
