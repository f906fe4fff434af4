/** What the leader asks a machine. */
import { type Call, defineCall } from "@revoada/service-kit";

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

/** An obstacle may be a program's output, and goes into logs and messages. */
function oneLine(text: string): string {
  return text
    .replaceAll(/[\p{Cc}\s]+/gu, " ")
    .slice(0, maxObstacleLength)
    .toWellFormed();
}

export const machineCall: Call<MachineRequest, MachineAnswer> = defineCall<MachineRequest, MachineAnswer>({
  name: "reboot",
  protocol: { name: "/revoada/reboot/1", channel: "gossip" },
  action: "reboot machines",
  input: (v) => v.object({ verb: v.picklist(["inspect", "reboot"]), run: v.optional(v.string()) }),
  output: (v) =>
    v.object({
      bootId: v.pipe(v.string(), v.nonEmpty(), v.maxLength(maxIdLength)),
      hasBegun: v.boolean(),
      obstacle: v.optional(v.pipe(v.string(), v.transform(oneLine))),
    }),
});
