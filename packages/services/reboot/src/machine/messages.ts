/** What the leader asks a machine. */
import type { ClusterNode, ServiceHost } from "@revoada/fabric";
import { FieldReader } from "@revoada/utils";
import { peerProtocol } from "../host.ts";

const timeoutMs = 10_000;
const maxIdLength = 64;
const maxObstacleLength = 300;

/** `reboot` makes the machine read its order, and is answered like `inspect`. */
export interface MachineRequest {
  readonly verb: "inspect" | "reboot";
  readonly run?: string | undefined;
}

export interface MachineAnswer {
  readonly bootId: string;
  /** True once it has followed its order in the run that was named. */
  readonly hasBegun: boolean;
  /** Why it cannot reboot, or has failed to. It completes a sentence that begins with the machine's name. */
  readonly obstacle?: string | undefined;
}

export type AskMachine = (node: ClusterNode, request: MachineRequest, signal: AbortSignal) => Promise<MachineAnswer>;

function fieldsOf(bytes: Uint8Array): FieldReader {
  return new FieldReader(JSON.parse(Buffer.from(bytes).toString()), "reboot");
}

export function parseRequest(bytes: Uint8Array): MachineRequest {
  const fields = fieldsOf(bytes);
  const verb = fields.oneOf("verb", ["inspect", "reboot"]);
  const run = fields.take("run");
  return { verb, run: typeof run === "string" ? run : undefined };
}

/** The text may be a program's output, and goes into logs and messages. */
function checked({ obstacle, ...rest }: MachineAnswer): MachineAnswer {
  return {
    ...rest,
    obstacle: obstacle
      ?.replaceAll(/[\p{Cc}\s]+/gu, " ")
      .slice(0, maxObstacleLength)
      .toWellFormed(),
  };
}

/** `own` answers for this node. */
export function machineAsker(
  { node: self, transport }: Pick<ServiceHost, "node" | "transport">,
  own: (request: MachineRequest) => Promise<MachineAnswer>,
): AskMachine {
  return async (node, request, signal) => {
    if (node.id === self.id) return checked(await own(request));
    const payload = Buffer.from(JSON.stringify(request));
    const fields = fieldsOf(await transport.request(node.id, peerProtocol, payload, { timeoutMs, signal }));
    const obstacle = fields.take("obstacle");
    const bootId = fields.string("bootId", { maxLength: maxIdLength });
    const hasBegun = fields.boolean("hasBegun", false);
    return checked({ bootId, hasBegun, obstacle: typeof obstacle === "string" ? obstacle : undefined });
  };
}
