import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import type { Control } from "@revoada/fabric";
import { whenAborted } from "@revoada/fabric/util";
import { retry } from "@revoada/workload/controller";
import { answerOn } from "../../../host/src/control/plain.ts";
import { volumeDirectory, type VolumeNode, volumeProtocol } from "./context.ts";

/** Answers other nodes and the control socket about volumes, until the node stops. Loads the code on first use. */
export function serveVolumes(context: VolumeNode, control: Control): void {
  const withdraw = context.transport.handle(volumeProtocol, {
    onStream: async (stream) => (await import("./answers.ts")).serveVolumeCall(context, stream),
  });
  whenAborted(context.signal, withdraw);
  const answer = answerOn(control);
  answer("volume.list", async (_, signal) => ({
    volumes: await (await import("./list.ts")).listVolumes(context, signal),
  }));
  answer("volume.own", async () => ({ claims: await (await import("./list.ts")).ownClaims(context) }));
  control.register("volume.move", async function* (parameters, { signal }) {
    yield* (await import("./move.ts")).answerMove(context, parameters, signal);
  });
  void retry("failed to look for unfinished moves of volumes", context, async () => {
    const unsettled = volumeDirectory(context, "unsettled");
    for (const name of existsSync(unsettled) ? readdirSync(unsettled) : [])
      (await import("./copies.ts")).settle(context, join(unsettled, name));
  });
}
